/**
 * Runs a JavaScript module in a child process and exchanges messages with it. The parent process uses the classes
 * `Child` and `RequestChild`. The child process uses functions such as `answerRequests`.
 */
import { fork, type ChildProcess, type Serializable } from 'node:child_process';
import { writeSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { LockbenchError, type ErrorData } from '../contract/index.js';
import { commandVariable } from '../base/command-line.js';
import { afterOwnTime } from '../base/starvation.js';
import { errorData, fromErrorData } from '../contract/errors.js';
import { loopWatchSource, progress, watchEndlessLoops } from './endless-loops.js';
import { backupVariable, currentBackupRun, type BackupRun } from './backups/backup-run.js';
import { withDotenv } from './dotenv.js';
import { loadLimitVariable } from './load-limit.js';
import { loaderFlags } from './loader-flags.js';
import { hideSecrets, secretsForChild, streamMasker } from '../base/passwords.js';
import { foundVariable } from '../base/python-packages.js';
import { checkPipes } from '../base/system-errors.js';
import { passWarningsTo, receiveWarning, type Warning } from './warnings.js';

/** Child processes get only these environment variables, because other variables may contain passwords. */
const neededVariables = [
  'PATH',
  'TMPDIR',
  'LANG',
  'TZ',
  'NODE_OPTIONS',
  'NODE_EXTRA_CA_CERTS',
  'NODE_TLS_REJECT_UNAUTHORIZED',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  foundVariable,
  commandVariable,
  loadLimitVariable,
];

/**
 * Size in MB of V8's heap for new objects (the semi-space), for busy processes and threads. The default of 16 MB causes
 * more frequent garbage collections.
 */
export const semiSpaceMb = 64;

/** A child cannot ask the system for its parent, which may have ended before the child has started. */
const parentVariable = 'LOCKBENCH_PARENT_PID';
const parentPid = Number(process.env[parentVariable] ?? process.ppid);
delete process.env[parentVariable];

/** The real process ID. It is read at startup, because simulations replace `process.pid`. */
const ownPid = process.pid;

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const directPipeFd = 4;
const lengthBytes = 4;
const keptOutputBytes = 6_000;
const keptOutputLines = 3;

interface Message {
  readonly kind: string;
}

type Report =
  | { readonly kind: 'failed'; readonly error: ErrorData }
  /**
   * The child process sends this message regularly while it works on a request. Each message restarts the timeout of
   * the request.
   */
  | { readonly kind: 'alive' }
  | Warning
  | { readonly kind: 'uncaught'; readonly reason: string };

export interface ChildOptions {
  /** The environment of a process that runs the user's code, which also gets `--dotenv`. Default: only those that Node and TLS need. */
  readonly env?: NodeJS.ProcessEnv;
  /** Environment variables that the child process gets in addition to `env`. */
  readonly extraEnv?: NodeJS.ProcessEnv | undefined;
  /**
   * If true, hides the output of the child process. Otherwise, the output goes to stderr, because stdout is reserved
   * for the report. Default: false
   */
  readonly quiet?: boolean;
  /**
   * If true, the process gets a larger heap for new objects (`semiSpaceMb`). This adds 50 ms to the startup, because V8
   * options disable Node's code cache. Default: false
   */
  readonly isBusy?: boolean;
  /** Further flags for Node.js. Default: none */
  readonly flags?: readonly string[];
  /**
   * True if the process runs the user's app. It then gets a process group, so that the programs of the app end with it.
   * If it is `quiet`, `output` also has its standard output. Default: false
   */
  readonly isApp?: boolean;
  /** The run that gets the backups of the user's files. Default: the run of this process */
  readonly backups?: BackupRun;
}

export class Child<Sent, Received extends Message> {
  /**
   * Resolves when the process has ended and all of its messages have been received. The value is the reason, such as
   * "the process was killed by SIGKILL".
   */
  readonly ended: Promise<string>;
  /** The end of the output of a `quiet` process, without secrets. */
  output = '';
  /** Receives all output of a `quiet` process. */
  onOutput: (data: Buffer) => void = () => {};
  readonly #process: ChildProcess;

  constructor(
    module: URL,
    onMessage: (message: Received) => void,
    { env, extraEnv, quiet = false, isBusy = false, flags = [], isApp = false, backups }: ChildOptions = {},
  ) {
    const child = fork(fileURLToPath(module), [], {
      detached: isApp,
      serialization: 'advanced',
      execArgv: [...loaderFlags(), ...flags, ...(isBusy ? [`--max-semi-space-size=${semiSpaceMb}`] : [])],
      env: {
        ...(env ? withDotenv(env) : Object.fromEntries(neededVariables.map((name) => [name, process.env[name]]))),
        ...extraEnv,
        [backupVariable]: JSON.stringify(backups ?? currentBackupRun()),
        [parentVariable]: String(ownPid),
        ...secretsForChild(),
      },
      stdio: ['ignore', ...(quiet ? ([isApp ? 'pipe' : 'ignore', 'pipe'] as const) : [2, 2]), 'ipc', 'pipe'],
    });
    checkPipes(child);
    this.#process = child;
    let uncaught: string | null = null;
    const receive = (message: Received | Report): void => {
      if (message.kind === 'uncaught') uncaught = (message as Extract<Report, { kind: 'uncaught' }>).reason;
      else if (message.kind === 'warning') receiveWarning(message as Warning);
      else onMessage(message as Received);
    };
    child.on('message', receive);
    receiveFromPipe(child.stdio[directPipeFd] as Readable, receive);
    for (const stream of [child.stdout, child.stderr]) {
      const masked = streamMasker();
      stream?.on('data', (data: Buffer) => {
        const all = `${this.output}${masked(data.toString())}`;
        this.output = all.length > keptOutputBytes ? all.slice(-keptOutputBytes).replace(/^.*\n(?=.)/, '') : all;
        this.onOutput(data);
      });
    }
    if (isApp) child.once('exit', () => killGroup(child.pid!));
    this.ended = new Promise((resolve) => {
      child.on('error', (error) => resolve(`${error.name}: ${error.message}`));
      // Uses the event "close", because messages may still arrive after the event "exit".
      child.on('close', (code, signal) => {
        const how =
          signal === null ? `the process ended with exit code ${code}` : `the process was killed by ${signal}`;
        const lines = this.output.trim().split('\n').slice(-keptOutputLines).join(' | ');
        resolve(hideSecrets(uncaught ?? (lines === '' ? how : `${how}: ${lines}`)));
      });
    });
  }

  get pid(): number {
    return this.#process.pid!;
  }

  /** True if the process ended with an exit code. False while it runs, or if a signal killed it. */
  get hasExited(): boolean {
    return this.#process.exitCode !== null;
  }

  send(message: Sent): void {
    if (this.#process.connected) this.#process.send(message as Serializable, () => {});
  }

  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.ended;
  }
}

export interface RequestChildOptions extends ChildOptions {
  /** Creates the error for a child process that has ended or timed out. Default: a WORKER_LOST error */
  readonly lostError?: (reason: string) => Error;
}

/** A child process that answers one request at a time. Its module must call `answerRequests`. */
export class RequestChild<Request extends Message, Answer extends Message> extends Child<Request, Answer | Report> {
  #onAnswer: (answer: Answer | Report) => void = () => {};
  #onLost: (error: Error) => void = () => {};
  #lost: Error | null = null;
  #isBlocked = false;
  readonly #lostError: (reason: string) => Error;

  constructor(name: string, module: URL, { lostError, ...options }: RequestChildOptions = {}) {
    super(module, (answer) => this.#onAnswer(answer), options);
    this.#lostError =
      lostError ?? ((reason) => new LockbenchError('WORKER_LOST', `a lockbench process (${name}) failed: ${reason}`));
    void this.ended.then((reason) => this.#lose(reason));
  }

  get isLost(): boolean {
    return this.#lost !== null;
  }

  /**
   * Sends a request and resolves with the answer. If there is no answer within `limitMs`, this request and all later
   * requests are rejected. The time in which the child waits for a core does not count.
   */
  async ask<K extends Answer['kind']>(
    request: Request,
    limitMs: number,
    kind: K,
  ): Promise<Extract<Answer, { readonly kind: K }>> {
    let stopTimer = (): void => {};
    const startTimer = (): void => {
      stopTimer();
      stopTimer = afterOwnTime(this.pid, limitMs, () =>
        this.#lose(
          this.#isBlocked
            ? `the event loop of the process was blocked for more than ${limitMs / 1000} s`
            : `the process did not respond within ${limitMs / 1000} s`,
        ),
      );
    };
    const answer = new Promise<Answer | Report>((resolve, reject) => {
      this.#onLost = reject;
      this.#onAnswer = (message) => {
        if (message.kind !== 'alive') return resolve(message);
        this.#isBlocked = true;
        startTimer();
      };
    });
    if (this.#lost !== null) this.#onLost(this.#lost);
    startTimer();
    this.send(request);
    using cleanUp = new DisposableStack();
    cleanUp.defer(() => stopTimer());
    const message = await answer;
    if (message.kind === kind) return message as Extract<Answer, { readonly kind: K }>;
    if (message.kind === 'failed') throw fromErrorData((message as Extract<Report, { kind: 'failed' }>).error);
    throw this.#lostError(`the process sent an unexpected reply: ${message.kind}`);
  }

  #lose(reason: string): void {
    this.#lost ??= this.#lostError(reason);
    this.#onLost(this.#lost);
  }
}

function receiveFromPipe<T>(pipe: Readable, receive: (message: T) => void): void {
  let bytes: Buffer = Buffer.alloc(0);
  pipe.on('data', (data: Buffer) => {
    bytes = Buffer.concat([bytes, data]);
    while (bytes.length >= lengthBytes) {
      const end = lengthBytes + bytes.readUInt32LE();
      if (bytes.length < end) return;
      const body = bytes.subarray(lengthBytes, end);
      bytes = bytes.subarray(end);
      receive(deserialize(body) as T);
    }
  });
  // A pipe error means that the child process has ended. The "close" event already handles that.
  pipe.on('error', () => {});
}

/** Sends a message from the child process to its parent. Resolves when the message has been sent. */
export function sendToParent<T extends Message>(message: T): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send!(message, undefined, undefined, () => resolve());
    else resolve();
  });
}

/**
 * Sends a message from the child process to its parent. The message is sent before this function returns, so it arrives
 * even if the child process is killed directly afterwards.
 */
export function sendToParentNow(message: Message): void {
  const body = serialize(message);
  const bytes = Buffer.alloc(lengthBytes + body.length);
  bytes.writeUInt32LE(body.length);
  body.copy(bytes, lengthBytes);
  for (let done = 0; done < bytes.length;) done += writeSync(directPipeFd, bytes, done);
}

/**
 * Makes this child process exit when its parent ends. The child ignores signals such as Ctrl-C, because only the parent
 * decides when to stop.
 * @param save Called after the parent has ended, before the child exits.
 * @param survives Called with each uncaught error. Returns true to keep the process running.
 */
export function exitWithParent(
  save?: () => Promise<unknown> | undefined,
  survives: (error: unknown, isRejection: boolean) => boolean = () => false,
): void {
  for (const signal of signals) process.on(signal, () => {});
  passWarningsTo(sendToParentNow);
  process.on('uncaughtException', (error: unknown, origin) => {
    if (survives(error, origin === 'unhandledRejection')) return;
    const reason = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    void sendToParent({ kind: 'uncaught', reason: hideSecrets(reason) }).then(killThisProcess);
  });
  const end = (): void => void Promise.resolve(save?.()).finally(killThisProcess);
  process.on('disconnect', end);
  if (!process.connected) end();
  // Also watches the parent from a separate thread, because the tested lock may block the main thread.
  if (save === undefined) new Worker(parentWatch, { eval: true, workerData: [parentPid, progress] }).unref();
}

/** Kills the process group that a process leads. */
function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process leads no group, or the group is empty.
  }
}

function killThisProcess(): void {
  killGroup(ownPid);
  process.kill(ownPid, 'SIGKILL');
}

const parentWatch = `const [parent, progress] = require('node:worker_threads').workerData;
${loopWatchSource}
const end = () => { try { process.kill(-process.pid, 'SIGKILL'); } finally { process.kill(process.pid, 'SIGKILL'); } };
setInterval(() => (process.ppid === parent ? watchLoops(progress) : end()), 500);`;

/**
 * Watches for an endless loop in the lock's code. If one occurs, reports an error to the parent and kills this process.
 */
export function failOnEndlessLoop(file: string): void {
  watchEndlessLoops(file, (error) => {
    failRequest(error);
    killThisProcess();
  });
}

/** Makes the parent's current request fail with this error, from anywhere in the child process. */
export function failRequest(error: LockbenchError): void {
  sendToParentNow({ kind: 'failed', error: errorData(error) } as Report);
}

/**
 * Answers requests from the parent process. Call this in the child process. The child exits when the parent ends.
 * @param save Called after the parent has ended, before the child exits.
 * @param survives Called with each uncaught error. Returns true to keep the process running.
 */
export function answerRequests<Request, Answer extends Message>(
  answer: (request: Request) => Promise<Answer>,
  save?: () => Promise<unknown> | undefined,
  survives?: (error: unknown) => boolean,
): void {
  exitWithParent(save, survives);
  process.on('message', (request: Request) => {
    void answer(request)
      .catch((error: unknown): Report => {
        const data = errorData(error);
        return { kind: 'failed', error: { ...data, message: hideSecrets(data.message) } };
      })
      .then(sendToParent);
  });
}
