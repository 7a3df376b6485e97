import { existsSync, readFileSync } from 'node:fs';
import { commandLine } from '../base/command-line.js';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';
import { printable } from '../base/terminal-text.js';
import type { Args } from './args.js';
import { writeNewFile } from './new-file.js';
import { print } from './terminal.js';

const example = new URL('../../../docs/our-lock.mjs', import.meta.url);

export async function initCommand({ _: [, file] }: Args): Promise<number> {
  if (file === undefined || !/\.m?js$/.test(file))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'lockbench init needs the name of a new JavaScript file',
      `Example: ${commandLine('init our-lock.mjs')}`,
    );
  if (existsSync(file))
    throw new LockbenchError('BAD_ARGUMENT', `${file} already exists`, 'Choose another name, or delete the file.');
  writeNewFile(
    file,
    readFileSync(example, 'utf8').replace('our-lock.mjs', () => printable(file)),
  );
  const path = shellQuoted(`./${file}`);
  await print(
    `Wrote ${printable(file)}. Try it:\n\n  ${commandLine(`--strategy ${path}`)}\n  ${commandLine(`conform --strategy ${path}`)}\n`,
  );
  return exitCodes.ok;
}
