import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { printable } from '../base/terminal-text.js';
import type { Args } from './args.js';
import { writeNewFile } from './new-file.js';
import { print } from './terminal.js';

const page = new URL('../../../docs/debate.html', import.meta.url);

/** `lockbench debate`: writes the interactive web page about Redlock's safety. Default path: the current folder */
export async function debateCommand({ _: [, path = '.'] }: Args): Promise<number> {
  const isFolder = path.endsWith('/') || (existsSync(path) && statSync(path).isDirectory());
  const file = isFolder ? join(path, 'redlock-debate.html') : path;
  const text = readFileSync(page, 'utf8');
  if (existsSync(file) && !(statSync(file).isFile() && readFileSync(file, 'utf8') === text))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${file} already exists`,
      `Delete the file, or choose another name: ${commandLine('debate play.html')}`,
    );
  writeNewFile(file, text);
  await print(`Wrote ${printable(file)}. Open it in a browser:\n\n  ${pathToFileURL(resolve(file)).href}\n`);
  return exitCodes.ok;
}
