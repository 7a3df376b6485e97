import { existsSync, readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { commandLine } from '../base/command-line.js';
import { LockbenchError, exitCodes } from '../contract/index.js';
import { shellQuoted } from '../base/shell-text.js';
import { readTextFile } from '../base/small-file.js';
import { printable } from '../base/terminal-text.js';
import { parseDurationMs } from '../base/units.js';
import { nearestChoiceText, sourceTexts } from '../rules/lock-sources.js';
import { isEsModule, tsconfigOf } from '../user-code/project-compiler.js';
import { parsedOption, type Args } from './args.js';
import { codeLike, forIoredis4, isDesign, type CodeSettings, type Design } from './generated-lock.js';
import { writeNewFile } from './new-file.js';
import { print } from './terminal.js';

const examples: Readonly<Record<string, string>> = { redis: 'our-lock.mjs', postgres: 'our-postgres-lock.mjs' };

const callsExample = 'payments.calls.mjs';

export async function initCommand(args: Args): Promise<number> {
  const file = args._[1] ?? '';
  refuseWithoutCode(String(args['like']));
  const design = parsedOption(args, 'like') as Design | null;
  const backend = String(parsedOption(args, 'backend') ?? 'redis');
  const hasCalls = parsedOption(args, 'calls') === true || (design === null && /\.calls\.m?js$/.test(file));
  if (hasCalls && design !== null)
    throw new LockbenchError('BAD_ARGUMENT', '--calls and --like write different files', 'Use only one of them.');
  const settings = settingsOf(args, design);
  await print(
    hasCalls
      ? writeCalls(file || callsExample)
      : design === null
        ? writeExample(file, backend)
        : writeCode(file, design, settings),
  );
  return exitCodes.ok;
}

function refuseWithoutCode(like: string): void {
  const hint = isDesign(like) ? undefined : (nearestChoiceText(like) ?? sourceTexts(like).at(0));
  if (hint !== undefined) throw new LockbenchError('BAD_ARGUMENT', `--like has no code for ${like}`, hint);
}

function settingsOf(args: Args, design: Design | null): CodeSettings {
  const given = ['retry', 'wait'].find((name) => args[name] !== undefined);
  if (given !== undefined && (design === null || design === 'unique-key'))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--${given} applies only to a lock generated with --like`,
      'Add --like single, --like redlock or --like postgres-lease.',
    );
  const retryMs = args['retry'] === undefined ? undefined : parseDurationMs(String(args['retry']));
  if (retryMs === null || retryMs === 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--retry: got ${JSON.stringify(String(args['retry']))}, expected the average delay, such as 20ms`,
      'The generated lock adds jitter itself.',
    );
  return { retryMs, waitMs: (parsedOption(args, 'wait') as number | null) ?? undefined };
}

function refuseExisting(...files: readonly string[]): void {
  const file = files.find((one) => existsSync(one));
  if (file !== undefined)
    throw new LockbenchError('BAD_ARGUMENT', `${file} already exists`, 'Choose another name, or delete the file.');
}

const pathOf = (file: string): string => (isAbsolute(file) || /^\.\.?\//.test(file) ? file : `./${file}`);

function writeExample(file: string, backend: string): string {
  const example = examples[backend];
  if (example === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `there is no example for ${backend}`,
      'Use --backend redis or --backend postgres.',
    );
  if (!/\.m?js$/.test(file))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'lockbench init needs the name of a new JavaScript file',
      `Example: ${commandLine('init our-lock.mjs')}. For a lock in TypeScript: ${commandLine('init lock.ts --like single')}`,
    );
  refuseExisting(file);
  writeNewFile(
    file,
    readFileSync(new URL(`../../../docs/${example}`, import.meta.url), 'utf8').replace(example, () => printable(file)),
  );
  const path = shellQuoted(pathOf(file));
  return `Wrote ${printable(file)}. Try it:\n\n  ${commandLine(path)}\n  ${commandLine(`conform ${path}`)}\n`;
}

function writeCalls(file: string): string {
  if (!/\.m?js$/.test(file))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--calls needs the name of a new JavaScript file',
      `Example: ${commandLine(`init ${callsExample} --calls`)}. It can import TypeScript.`,
    );
  refuseExisting(file);
  const code = readFileSync(new URL(`../../../docs/${callsExample}`, import.meta.url), 'utf8');
  writeNewFile(
    file,
    code.replace(`./${callsExample}`, () => printable(pathOf(file))),
  );
  const command = commandLine(`simulate ${shellQuoted(pathOf(file))} --env DATABASE_URL,REDIS_URL`);
  return `Wrote ${printable(file)}, an example application test with a deliberate bug. Run it, then edit it to import your own code:\n\n  ${command}\n`;
}

function writeCode(file: string, design: Design, settings: CodeSettings): string {
  if (!/\.m?ts$/.test(file))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      '--like needs the name of a new TypeScript file',
      `Example: ${commandLine(`init lock.ts --like ${design}`)}`,
    );
  const testFile = file.replace(/\.m?ts$/, '.test$&');
  refuseExisting(file, testFile);
  const versions = packagesAbove(dirname(resolve(file)));
  const installed = new Set(Object.keys(versions));
  const compiler = tsconfigOf(dirname(resolve(file)))?.config.compilerOptions ?? {};
  const allowsTsImports = compiler.allowImportingTsExtensions ?? compiler.rewriteRelativeImportExtensions ?? false;
  const needsTsx = !allowsTsImports || !isEsModule(resolve(file));
  const { lock, test, packages, options } = codeLike(design, pathOf(file), installed, settings, allowsTsImports);
  // After ioredis 4, TypeScript refuses to construct the default export in an ES module.
  const isIoredis4 = /^\D*4\b/.test(String(versions['ioredis']));
  writeNewFile(file, isIoredis4 ? forIoredis4(lock) : lock);
  writeNewFile(testFile, test);
  const runner = needsTsx ? 'npx tsx --test' : 'node --test';
  const missing = [...packages, ...(needsTsx ? ['tsx'] : [])].filter((name) => !installed.has(name));
  const words = Object.entries(options ?? {}).map(([name, value]) => `--${name} ${value}`);
  const commands = [
    ...missing.flatMap((name) => (name === packages[0] ? `npm install ${name}` : [])),
    ...(missing.some((name) => name !== packages[0])
      ? [`npm install --save-dev ${missing.filter((name) => name !== packages[0]).join(' ')}`]
      : []),
    `${options === null ? 'DATABASE_URL=postgres://localhost/test ' : ''}${installed.has('vitest') ? 'npx vitest run' : runner} ${shellQuoted(testFile)}`,
    ...(options === null ? [] : [commandLine(`${shellQuoted(pathOf(file))} ${words.join(' ')}`)]),
  ];
  const note =
    options !== null
      ? `\nThe fault tests start their own server. To run the other tests too, set ${options.env.replace(',', ' and ')} as for your app.\n`
      : '';
  return `Wrote ${printable(file)}, which uses ${packages[0]}, and ${printable(testFile)}. Try them:\n\n${commands.map((line) => `  ${line}\n`).join('')}${note}`;
}

/** Returns the dependencies of the nearest package.json, with their versions. */
export function packagesAbove(folder: string): Readonly<Record<string, unknown>> {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return dirname(folder) === folder ? {} : packagesAbove(dirname(folder));
  try {
    const { dependencies, devDependencies } = JSON.parse(readTextFile(path)) as Record<string, object | undefined>;
    return { ...dependencies, ...devDependencies };
  } catch (cause) {
    const reason = `${path} cannot be read: ${(cause as Error).message}`;
    throw new LockbenchError(
      'BAD_ARGUMENT',
      reason,
      'Fix the file. lockbench reads it to detect which client library your project uses.',
      {
        cause,
      },
    );
  }
}
