import { existsSync, readFileSync } from 'node:fs';
import { commandLine } from '../base/command-line.js';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';
import { printable } from '../base/terminal-text.js';
import { parsedOption, type Args } from './args.js';
import { writeNewFile } from './new-file.js';
import { print } from './terminal.js';

const examples: Readonly<Record<string, string>> = { redis: 'our-lock.mjs', postgres: 'our-postgres-lock.mjs' };

export async function initCommand(args: Args): Promise<number> {
  const [, file] = args._;
  const backend = String(parsedOption(args, 'backend') ?? 'redis');
  const example = examples[backend];
  if (example === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `there is no example for ${backend}`,
      'Use --backend redis or --backend postgres.',
    );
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
    readFileSync(new URL(`../../../docs/${example}`, import.meta.url), 'utf8').replace(example, () => printable(file)),
  );
  const path = shellQuoted(`./${file}`);
  await print(
    `Wrote ${printable(file)}. Try it:\n\n  ${commandLine(`--strategy ${path}`)}\n  ${commandLine(`conform --strategy ${path}`)}\n`,
  );
  return exitCodes.ok;
}
