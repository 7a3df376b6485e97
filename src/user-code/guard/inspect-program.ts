/**
 * Finds out which databases a program is given, before it starts. Node programs need no inspection, because they inherit
 * the guard. A shell script is inspected command by command. The result names each program that can find an address
 * elsewhere, such as in a configuration file of its own.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import {
  addressesIn,
  addressesOfOptions,
  addressesOfVariables,
  clientAddresses,
  databaseClients,
  envFilesIn,
  smallText,
  variablesInFile,
  type GivenAddress,
} from './given-addresses.js';
import { computed, expand, type Variables } from './shell-commands.js';
import { readScript } from './read-script.js';
import { programsOnPath } from '../../base/programs.js';

export interface ProgramContext {
  readonly env: Variables;
  readonly cwd: string;
  /** The folder of the scripts that check `psql` and other clients when they start. */
  readonly shims: string;
  /** The part of NODE_OPTIONS that loads the guard. */
  readonly preload: string;
}

export interface Inspected {
  readonly program: string;
  readonly addresses: readonly GivenAddress[];
  /** True if the program uses no server besides `addresses`. */
  readonly isComplete: boolean;
}

const oneOf = (names: string): RegExp => new RegExp(`^(${names.trim().split(/\s+/).join('|')})$`);
const shell = oneOf('sh bash dash zsh ash ksh');
/** Commands of the shell, and usual tools that use no database. */
const harmless = oneOf(String.raw`: \[+ test true false echo printf set unset shift exit return break continue for
  case wait read type which pwd umask sleep cat ls cp mv rm ln mkdir mktemp touch chmod dirname basename readlink
  realpath head tail cut tr sort uniq wc tee grep sed awk jq date id whoami hostname uname nproc getconf ldd ps sysctl
  sw_vers lsb_release git tar gzip gunzip zcat unzip openssl esbuild tsc tsgo find rmdir stat du df diff cmp comm paste
  seq expr tac nl od base64 cksum md5sum sha\d*sum printenv envsubst tput xz bzip2 zstd zip chown`);
const assignment = /^([A-Za-z_]\w*)=(.*)$/s;
const deepestScript = 8;

export function findProgram(name: string, { env, cwd }: Pick<ProgramContext, 'env' | 'cwd'>): string | undefined {
  // An empty entry of the PATH means the working folder.
  return programsOnPath(name, (env['PATH'] ?? '/usr/bin:/bin').replace(/(?<=^|:)(?=:|$)/g, '.'), cwd).at(0);
}

/** Returns the words after `#!` in the first line of a script. */
function interpreterOf(path: string): readonly string[] {
  const head = Buffer.alloc(200);
  try {
    const file = openSync(path, 'r');
    readSync(file, head);
    closeSync(file);
  } catch {
    // A program can be executable without being readable.
  }
  const [, line = ''] = /^#!\s*(?:\S*\/env\s+(?:-S\s+)?)?(.*)/.exec(head.toString()) ?? [];
  return line.match(/\S+/g) ?? [];
}

/** Returns the databases in the environment and in the `.env` files. As with dotenv, the environment wins. */
export function surroundingAddresses({ env, cwd }: Pick<ProgramContext, 'env' | 'cwd'>): readonly GivenAddress[] {
  return [...addressesOfVariables(env), ...envFilesIn(cwd).flatMap((file) => addressesOfFile(file, env, env))];
}

/** @param winning The variables that the file cannot change. */
function addressesOfFile(path: string, env: Variables, winning: Variables): readonly GivenAddress[] {
  const own = variablesInFile(path);
  const all = { ...env, ...own, ...winning };
  const values = Object.entries(own).map(([name, value]) => [name, expand(`"${value}"`, all)] as const);
  return addressesOfVariables({ ...all, ...Object.fromEntries(values), ...winning })
    .filter(({ variables }) => variables.some((name) => name in own && winning[name] === undefined))
    .map((one) => ({ ...one, file: relative('', path) }));
}

export function inspectClient(program: string, args: readonly string[], { env, cwd }: ProgramContext): Inspected {
  const known = addressesOfVariables(env);
  const addresses = clientAddresses(program, args, env, (file) => smallText(resolve(cwd, file))).map(
    (address) => known.find((one) => one.address === address) ?? { address, variables: [] },
  );
  return { program, addresses, isComplete: true };
}

function inspectUnknown(program: string, args: readonly string[], context: ProgramContext): Inspected {
  // Programs such as docker, ssh and sudo run a client with another environment.
  const words = args.flatMap((one) => (databaseClients.includes(one.split(' ')[0]!) ? one.split(' ') : one));
  const at = words.findIndex((one) => databaseClients.includes(basename(one)));
  const ofClient = at < 0 ? [] : clientAddresses(basename(words[at]!), words.slice(at + 1), {}, () => '');
  const inArguments = [...ofClient, ...args.flatMap(addressesIn), ...addressesOfOptions(args)];
  const files = args.map((one) => one.replace(/^-[\w-]+=/, '')).filter((one) => /\.env(\.[\w.]+)?$/.test(one));
  const addresses = [
    ...surroundingAddresses(context),
    ...files.flatMap((file) => addressesOfFile(resolve(context.cwd, file), context.env, {})),
    ...inArguments.map((address) => ({ address, variables: [] })),
  ];
  return { program, addresses, isComplete: false };
}

function inspectScript(script: string, start: ProgramContext, depth: number): readonly Inspected[] {
  const env = { ...start.env };
  let { cwd } = start;
  const functions = [...script.matchAll(/(?:^|;)\s*(?:function\s+)?(\w+)\s*\(\)\s*[{(]/gm)].map(([, name]) => name);
  /** A loop, a pipe or a function can pass any of these texts to a program. */
  const texts: string[] = [];
  const run = (text: string, level: number): readonly Inspected[] => {
    const { commands, inputs, isComplete } = readScript(text);
    const programs = runCommands(commands, level);
    const unread = [...inputs, ...(isComplete ? [] : [text])]
      .flatMap((one) => one.split('\n'))
      .map((line) => expand(line.replace(/['"`)]|;(?!\w+=)/g, ' '), env));
    texts.push(...unread);
    if (isComplete) return programs;
    return [
      ...programs,
      ...unread.map((line) =>
        inspectUnknown('a shell script that it cannot read', line.split(/[\s;()]+/), { ...start, env, cwd }),
      ),
    ];
  };
  const runCommands = (commands: readonly (readonly string[])[], level: number): readonly Inspected[] =>
    commands.flatMap((raw) => {
      const words = raw.map((word) => expand(word, env));
      texts.push(...words);
      const [name, ...args] = words as [string, ...string[]];
      const isSetting = /^(export|local|readonly|declare)$/.test(name) || words.every((one) => assignment.test(one));
      // A command such as `export $(cat .env)` or `. "$(dirname $0)/.env"` lets the file win over the environment.
      if (/^(export|source|\.)$/.test(name) && args[0]?.startsWith(computed) === true)
        for (const file of raw.join(' ').match(/[\w.-]*\.env[\w.]*/g) ?? [])
          Object.assign(env, variablesInFile(resolve(cwd, file)));
      if (isSetting) for (const match of words.map((one) => assignment.exec(one))) if (match) env[match[1]!] = match[2];
      if (name === 'unset') for (const one of args) delete env[one];
      if (name === 'cd' && args[0]?.includes(computed) === false) cwd = resolve(cwd, args[0]);
      if (isSetting || name === 'cd' || functions.includes(name)) return [];
      const included = /^(source|\.)$/.test(name) ? smallText(resolve(cwd, args[0] ?? '')) : '';
      if (included !== '' && level < deepestScript) return run(included, level + 1);
      return inspectProgram(words, { ...start, env, cwd }, level);
    });
  return run(script, depth).map((one) =>
    one.isComplete ? one : { ...one, addresses: [...one.addresses, ...givenTo(texts)] },
  );
}

/** Returns the commands that a usual tool starts. Null for any other program. */
function commandsOfTool(name: string, args: readonly string[]): readonly (readonly string[])[] | null {
  if (name === 'find') return args.flatMap((one, at) => (/^-(exec|ok)(dir)?$/.test(one) ? [args.slice(at + 1)] : []));
  if (name === 'awk' && args.some((one) => /system\s*\(|\|\s*("|getline)/.test(one))) return null;
  const isPlainXargs = name === 'xargs' && harmless.test(args.find((one) => !/^(-|\d+$|\{\}$)/.test(one)) ?? 'echo');
  return harmless.test(name) || isPlainXargs || (name === 'command' && args[0] === '-v') ? [] : null;
}

export function inspectProgram(words: readonly string[], context: ProgramContext, depth = 0): readonly Inspected[] {
  const [first, ...args] = words;
  if (first === undefined) return [];
  const [, variable, value] = assignment.exec(first) ?? [];
  const { env, cwd, shims, preload } = context;
  if (variable !== undefined) return inspectProgram(args, { ...context, env: { ...env, [variable]: value } }, depth);
  const name = basename(first);
  const started = commandsOfTool(name, args);
  if (started !== null) return started.flatMap((one) => inspectProgram(one, context, depth));
  if (name === 'env' && args[0] === '-i') return inspectProgram(args.slice(1), { ...context, env: {} }, depth);
  if (/^(env|exec|command|time|nice|nohup|timeout)$/.test(name) && args[0]?.startsWith('-') !== true)
    return inspectProgram(args.slice(name === 'timeout' ? 1 : 0), context, depth);
  const path = findProgram(first, context);
  if (path !== undefined && dirname(path) === shims) return [];
  if (databaseClients.includes(name)) return [inspectClient(name, args, context)];
  const isNode = /^node(js)?$/.test(name) || path === process.execPath;
  if (isNode && env['NODE_OPTIONS']?.includes(preload) === true) return [];
  if (depth < deepestScript && shell.test(name)) {
    const at = args.findIndex((one, index) => !one.startsWith('-') && !/^-\w*o$/.test(args[index - 1] ?? ''));
    const flags = args.slice(0, Math.max(0, at));
    const isInline = flags.some((one) => /^-\w*c/.test(one));
    const script = isInline ? args[at]! : smallText(resolve(cwd, args[at] ?? ''));
    // pnpm and Yarn start Node programs through such scripts.
    if (!isInline && /^basedir=[^]*^\s*exec node /m.test(script)) return inspectProgram(['node'], context, depth);
    // A login shell sets a PATH of its own.
    const isLogin = flags.some((one) => /^-(\w*l|-login)/.test(one));
    const own = isLogin ? { ...env, PATH: env['PATH']?.replaceAll(`${shims}:`, '') } : env;
    if (script !== '')
      return inspectScript(script, { ...context, env: own }, depth + 1).map((one) =>
        one.isComplete ? one : { ...one, addresses: [...one.addresses, ...givenTo(args.slice(at + 1))] },
      );
  } else if (depth < deepestScript && path !== undefined) {
    const interpreter = interpreterOf(path);
    const runner = basename(interpreter[0] ?? '');
    // An installed script of the shell, such as the starter of a Java tool, counts as one program.
    if (runner === 'node' || (shell.test(runner) && (first.includes('/') || smallText(path).includes('exec node '))))
      return inspectProgram([...interpreter, path, ...args], context, depth + 1);
  }
  return [inspectUnknown(name.replace(computed, '') || 'a dynamically built shell command', args, context)];
}

/** Returns the addresses in the arguments of a script, which can pass them on to any of its programs. */
function givenTo(args: readonly string[]): readonly GivenAddress[] {
  return args.flatMap(addressesIn).map((address) => ({ address, variables: [] }));
}
