/** Guards the code that this process starts, but whose sockets it cannot intercept: programs, threads and native add-ons. */
import childProcesses, { type ChildProcess, type SpawnOptions } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import threads, { isMainThread, type WorkerOptions } from 'node:worker_threads';
import { shellQuoted } from '../../base/shell-text.js';
import type { LockbenchError } from '../../contract/errors.js';
import { isCompiling } from '../connections.js';
import { currentPlace } from '../user-code.js';
import { isOwnWork } from './actor.js';
import { around, type Around } from './around.js';
import { addressesIn, addressesOfVariables, libpqAddresses } from './given-addresses.js';
import { pollMs, preloadOption, refusalIn, shimsIn } from './guard-folder.js';
import { guardVariable, evaluatePrograms, type GuardSettings } from './guard-rules.js';
import { inspectProgram, surroundingAddresses, type Inspected } from './inspect-program.js';
import { nativeLibraries } from './native-code.js';
import type { Variables } from './shell-commands.js';

/** Read at startup, because an application test replaces the timers. */
const realInterval = setInterval;

export interface StartRules {
  settings(): GuardSettings;
  refuse(error: LockbenchError): void;
  /**
   * Called before a program starts. May throw to prevent that.
   * @param child Null if this process blocks until the program has ended.
   */
  onProgram?(command: string, child: ChildProcess | null): void;
}

export class StartedCode {
  /** The folder in which programs and threads report a refusal. Null before the first of them, and after a refusal. */
  #folder: string | null = null;
  #isPolling = false;

  constructor(private readonly rules: StartRules) {
    const watched: StartRules = { ...rules, settings: () => this.#settingsForStart() };
    guardPrograms(watched, () => this.collectRefusal());
    guardThreads(watched);
    guardAddOns(rules);
    syncBuiltinESMExports();
  }

  /** Calls `refuse` if a program or a thread has tried to reach another server. */
  collectRefusal(): void {
    const error = this.#folder === null ? null : refusalIn(this.#folder);
    if (error === null) return;
    this.#folder = null;
    this.rules.refuse(error);
  }

  #settingsForStart(): GuardSettings {
    const settings = this.rules.settings();
    this.#folder = settings.folder;
    if (!this.#isPolling) realInterval(() => this.collectRefusal(), pollMs).unref();
    this.#isPolling = true;
    return settings;
  }
}

function check(programs: readonly Inspected[], settings: GuardSettings, rules: StartRules): void {
  const error = evaluatePrograms(programs, settings);
  if (error === null) return;
  rules.refuse(error);
  throw error;
}

/** Returns the command that the arguments of `execSync`, `spawnSync` or the method `spawn` of a child process start. */
export function commandOf([first, ...rest]: readonly unknown[]): string {
  const isSync = typeof first === 'string';
  const words: string[] = isSync ? [first, ...(rest.find(Array.isArray) ?? [])] : (Object(first).args ?? []);
  if (words[1] === '-c' && words[0].endsWith('sh')) return words.slice(2).join(' ');
  const hasShell = rest.some((one) => Object(one).shell);
  return words.map((word, at) => (at === 0 || hasShell ? word : shellQuoted(String(word)))).join(' ');
}

/** Calls `onStart` before this thread starts a program. */
export function beforeProgram(onStart: (command: string) => void): void {
  const check: Around = (args, go) => (onStart(commandOf(args)), go(args));
  around(childProcesses.ChildProcess.prototype, 'spawn', check);
  for (const name of ['spawnSync', 'execSync', 'execFileSync']) around(childProcesses, name, check);
}

/**
 * Calls `onStart` before this process starts a native add-on, a thread or another program. The connections of such code
 * cannot be intercepted.
 * @param onStart Receives a description, such as "loads the native add-on glide.node".
 */
export function watchUnseenCode(onStart: (what: string) => void): void {
  const note = (what: string): unknown => isCompiling() || onStart(what);
  const noteAddOn = (file: unknown): unknown => note(`loads the native add-on ${basename(String(file))}`);
  around(process, 'dlopen', (args, go) => (noteAddOn(args[1]), go(args)));
  around(nativeLibraries, 'load', (args, go) => (noteAddOn(args[0]), go(args)));
  beforeProgram(() => note('starts other programs'));
  around(threads, 'Worker', (args, go) => (note('starts threads'), go(args)));
  syncBuiltinESMExports();
}

/** Returns the name of the first program in a command. */
export const programOf = (command: string): string => basename(command.trim().split(/\s/)[0]!);

function guardThreads(rules: StartRules): void {
  const preload = join(import.meta.dirname, 'guard-preload.js');
  around(threads, 'Worker', (args, go) => {
    if (isOwnWork()) return go(args);
    const [file, options = {}] = args as [string, WorkerOptions?];
    threads.setEnvironmentData(guardVariable, rules.settings());
    return go([file, { ...options, execArgv: ['--require', preload, ...(options.execArgv ?? [])] }]);
  });
}

function guardPrograms(rules: StartRules, afterProgram: () => void): void {
  /** Checks a program, and returns its environment with the guard. */
  const admit = (words: string[], { env, cwd }: SpawnOptions, child: ChildProcess | null): Variables => {
    rules.onProgram?.(programOf(commandOf([{ args: words }])), child);
    const [known, given] = [rules.settings(), env ?? process.env];
    const settings = { ...known, origin: known.origin ?? currentPlace() ?? undefined };
    const shims = shimsIn(settings.folder);
    const guarded = {
      ...given,
      [guardVariable]: JSON.stringify(settings),
      NODE_OPTIONS: `${preloadOption} ${(given['NODE_OPTIONS'] ?? '').replaceAll(preloadOption, '')}`.trim(),
      PATH: `${shims}:${(given['PATH'] ?? '/usr/bin:/bin').replaceAll(`${shims}:`, '')}`,
      // npm and Prisma would look for updates.
      npm_config_update_notifier: 'false',
      CHECKPOINT_DISABLE: '1',
    };
    const folder = cwd == null || typeof cwd === 'string' ? resolve(cwd ?? '') : fileURLToPath(cwd);
    check(inspectProgram(words, { env: guarded, cwd: folder, shims, preload: preloadOption }), settings, rules);
    return guarded;
  };
  around(childProcesses.ChildProcess.prototype, 'spawn', ([first], go, child: ChildProcess) => {
    if (isOwnWork()) return go([first]);
    const options = first as SpawnOptions & { file: string; args: string[]; envPairs: string[] };
    const env = Object.fromEntries(options.envPairs.map((pair) => pair.split(/=(.*)/s) as [string, string]));
    const guarded = admit([options.file, ...options.args.slice(1).map(String)], { ...options, env }, child);
    child.prependOnceListener('exit', afterProgram);
    return go([{ ...options, envPairs: Object.entries(guarded).map((pair) => pair.join('=')) }]);
  });
  for (const name of ['spawnSync', 'execSync', 'execFileSync'])
    around(childProcesses, name, ([file, ...rest], go) => {
      if (isOwnWork()) return go([file, ...rest]);
      const args = (rest.find(Array.isArray) ?? []).map(String);
      const options: SpawnOptions = rest.find((one) => one instanceof Object && !Array.isArray(one)) ?? {};
      const words = [String(file), ...args];
      const shell = typeof options.shell === 'string' ? options.shell : '/bin/sh';
      const env = admit(name === 'execSync' || options.shell ? [shell, '-c', words.join(' ')] : words, options, null);
      try {
        return go([file, ...(name === 'execSync' ? [] : [args]), { ...options, env }]);
      } finally {
        afterProgram();
      }
    });
}

interface AddOn {
  /** The connection class of the package libpq, which pg-native uses. */
  readonly PQ?: { readonly prototype: object };
  /** The query engine of Prisma up to version 6. */
  readonly QueryEngine?: unknown;
}

interface PrismaOptions {
  readonly datamodel?: string;
  readonly env?: Variables;
  readonly datasourceOverrides?: Variables;
}

/** Returns the URL that Prisma's query engine uses. */
function prismaUrl({ datamodel = '', env = {}, datasourceOverrides = {} }: PrismaOptions): string | undefined {
  const [, isVariable, text = ''] = /^\s*url\s*=\s*(env\s*\(\s*)?"([^"]*)"/m.exec(datamodel) ?? [];
  return Object.values(datasourceOverrides)[0] ?? (isVariable ? (env[text] ?? process.env[text]) : text || undefined);
}

function guardAddOns(rules: StartRules): void {
  const checkAddresses = (program: string, found: readonly string[]): void => {
    const known = addressesOfVariables(process.env);
    const addresses = found.map(
      (address) => known.find((one) => one.address === address) ?? { address, variables: [] },
    );
    check([{ program, addresses, isComplete: true }], rules.settings(), rules);
  };
  const checkUnknown = (file: string): void => {
    const bytes = existsSync(file) ? readFileSync(file) : null;
    const contains = (texts: readonly string[]): boolean => texts.some((text) => bytes?.includes(text));
    // A library that the system finds by its name alone cannot be read, so it may be anything.
    const isClient = bytes === null || contains(['PQconnect', 'postgresql://', 'redis://']);
    // A library that opens sockets has the name of the system call in its table of symbols.
    if (!isClient && !contains(['\0connect\0', '\0_connect\0', 'uv_tcp_connect'])) return;
    const addresses = isClient ? surroundingAddresses({ env: process.env, cwd: process.cwd() }) : [];
    check([{ program: `the native add-on ${basename(file)}`, addresses, isComplete: false }], rules.settings(), rules);
  };
  around(nativeLibraries, 'load', (args, go) => (checkUnknown(String(args[0])), go(args)));
  around(process, 'dlopen', (args, go) => {
    go(args);
    const [addOn, file] = [Object((args[0] as { exports: unknown }).exports) as AddOn, String(args[1])];
    if (addOn.PQ !== undefined && '$connect' in addOn.PQ.prototype)
      for (const name of ['$connect', '$connectSync'])
        around(addOn.PQ.prototype, name, (given, connect) => {
          // A thread has a copy of the environment, which libpq does not read.
          checkAddresses('libpq', libpqAddresses(String(given[0]), isMainThread ? process.env : {}));
          return connect(given);
        });
    else if (typeof addOn.QueryEngine === 'function')
      around(addOn, 'QueryEngine', (given, create) => {
        const [url, hasAdapter] = [prismaUrl(Object(given[0]) as PrismaOptions), given[2] != null];
        if (!hasAdapter && url === undefined) checkUnknown(file);
        else if (!hasAdapter) checkAddresses("Prisma's engine", addressesIn(url!));
        return create(given);
      });
    else checkUnknown(file);
  });
}
