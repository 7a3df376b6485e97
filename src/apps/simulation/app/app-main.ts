/** Entry point of one process of the app under test. See `protocol.ts`. */
import type { ChildProcess } from 'node:child_process';
import { Server } from 'node:http';
import { answerRequests } from '../../../user-code/child-process.js';
import { documentPath } from '../../../base/documents.js';
import { copyOfGiven, loadCalls, plainData, type LoadedCalls } from '../../load-calls.js';
import { messageOf, thrownOf } from '../../../user-code/app-errors.js';
import { effect, handleEffects } from '../../../user-code/effect.js';
import { unguarded } from '../../../user-code/guard/file-guard.js';
import { onMissingConsent } from '../../../user-code/guard/program-consent.js';
import { forgetStandIns } from '../../../user-code/guard/stand-ins.js';
import { OwnNetwork } from '../../../user-code/guard/own-network.js';
import { around } from '../../../user-code/guard/around.js';
import { placeIn, placeText, replaceExit, stackHere } from '../../../user-code/user-code.js';
import { LockbenchError } from '../../../contract/index.js';
import { Replacements } from '../../../verify/virtual-time/replacements.js';
import { installClocks, real } from '../../../verify/virtual-time/virtual-globals.js';
import { installTimers } from '../../../verify/virtual-time/virtual-timers.js';
import { AppRandom } from './app-random.js';
import { AppTime } from './app-time.js';
import { GatedSockets } from './gated-sockets.js';
import { watchBullmq } from './jobs/bullmq.js';
import { watchCron } from './jobs/cron.js';
import type { Handler, Watcher } from './jobs/handler.js';
import { watchNodeCron } from './jobs/node-cron.js';
import { watchTimers } from './jobs/timers.js';
import { watchPools } from './pool-watch.js';
import {
  background,
  noCallName,
  type AppAnswer,
  type AppEvent,
  type AppRequest,
  type Loaded,
  type Stimulus,
  type Task,
} from './protocol.js';
import { areThreadsBusy, startsJob } from './threads.js';
import { placesOf, setTracing, traceHere } from './tracer.js';
import { runAs } from '../../../user-code/guard/actor.js';
import { guardUserCode } from '../../../user-code/guard/background-work.js';
import { watchPendingTimers } from './jobs/pending-timers.js';

/** Longest real time in ms for which a call may keep threads busy. */
const threadLimitMs = 30_000;
/** Longest real time in ms to wait for a socket of the app that does not read its bytes. */
const unreadLimitMs = 200;

/** Limits the tracing in `setup`, which finds the line of a failed request, to about 0.1 s. */
const mostSetupStacks = 5000;

const time = new AppTime();
const random = new AppRandom();
const events: AppEvent[] = [];
const sockets = new GatedSockets(time, (event) => events.push(event));
const effects = new Map<number, () => void>();
const programs = new Set<ChildProcess>();
/** The names of the calls of this test case, by their owner. */
const callNames = new Map<number, string>();
watchPools(
  () => time.current.number,
  (place) => {
    const owner = time.current.number;
    if (callNames.has(owner)) events.push({ kind: 'second-connection', owner, place });
  },
);
let [aheadMs, effectCount] = [0, 0];
let isStarting = true;
let refusal: LockbenchError | null = null;
let network: OwnNetwork | null = null;
let file: LoadedCalls;
let handlers: readonly Handler[] = [];
let handlerLists: readonly ReturnType<Watcher>[] = [];
/** The owners of jobs that no call has queued. If one reaches outside the test, it is left out, and the test goes on. */
const ticks = new Set<number>();
/** The owner of the `load` task, and the virtual time at which the file was loaded. */
let loaded = { owner: background, atMs: Infinity };

/** The owners of running work that the user has named. */
const named = new Set<number>();
const pendingTimers = watchPendingTimers(time);

function runNamed<T>(run: () => T): Promise<T> {
  const owner = time.current.number;
  named.add(owner);
  return runAs('call', run).finally(() => named.delete(owner));
}

function uncontrolled(what: string, hint: string): void {
  refusal ??= new LockbenchError('BAD_PLAN', `${what}, which lockbench cannot control`, hint);
}

function onProgram(command: string, child: ChildProcess | null): void {
  if (ticks.has(time.current.number)) throw new Error(`lockbench cannot control the program ${command}`);
  if (!isStarting) {
    const place = placeIn(stackHere());
    uncontrolled(
      `${callNames.get(time.current.number) ?? 'work outside the calls'} starts the program ${command}${place === null ? '' : ` (${placeText(place)})`}`,
      `Replace it with an effect. See ${documentPath('calls-file.md')}.`,
    );
  }
  if (refusal !== null) throw refusal;
  if (child !== null) programs.add(child.once('close', () => programs.delete(child)));
}

function install({ servers, folder }: Extract<Task, { kind: 'load' }>): void {
  // A validation library or an ORM often has more than the usual ten frames above the user's line.
  Error.stackTraceLimit = 30;
  network = new OwnNetwork({
    servers,
    folder,
    onProgram,
    refuse(error, address) {
      // A connection from a background timer, such as one for telemetry, is reported but does not end the test. Perhaps
      // the timer has fired only because lockbench has skipped time.
      const isOfStart = [background, loaded.owner].includes(time.current.number) && time.nowMs > loaded.atMs;
      if (!ticks.has(time.current.number) && (address === undefined || !isOfStart)) refusal ??= error;
      else if (address !== undefined) events.push({ kind: 'kept-away', owner: background, address });
    },
    onServer(socket, address, args) {
      if ('encrypted' in socket) uncontrolled('the app connects with TLS', 'Turn off TLS for this test.');
      else sockets.take(socket, address, args);
      return false;
    },
  });
  onMissingConsent((error) => void (refusal ??= error));
  guardUserCode({
    isInCall: () => named.has(time.current.number),
    isStarting: () => isStarting,
    onStop: (what) => events.push({ kind: 'stopped', owner: time.current.number, what }),
  });
  const globals = new Replacements();
  installTimers(globals, time);
  random.install(globals, time);
  installClocks(
    globals,
    () => real.nowMs() + time.nowMs,
    (systemMs) => systemMs + Math.floor(aheadMs),
  );
  // Assigns an HTTP request to the call that is running now. By default, the handler would run in the async context of
  // its connection, which an earlier call may have opened.
  around(Server.prototype, 'emit', (args, go) => (args[0] === 'request' ? time.asCause(() => go(args)) : go(args)));
  // Drops messages that are not for lockbench, such as the "ready" that an app sends to its process manager.
  around(process, 'send', (args, go) => !/^(ran|failed|uncaught)$/.test(Object(args[0]).kind) || go(args));
  globals.publish();
  replaceExit(onCrash, 'the app');
  handleEffects(
    (name) =>
      new Promise((resolve) => {
        effects.set((effectCount += 1), resolve);
        const places = placesOf(traceHere());
        events.push({ kind: 'effect', owner: time.current.number, effect: effectCount, name, places });
      }),
  );
}

function onCrash(error: unknown): void {
  events.push({ kind: 'crash', owner: time.current.number, error: messageOf(error), thrown: thrownOf(error) });
}

async function resultOf(task: Task): Promise<unknown> {
  switch (task.kind) {
    case 'load': {
      handlerLists = [watchBullmq, watchCron, watchNodeCron, watchTimers].map((watch) => watch(() => isStarting));
      file = await loadCalls(task.file, task.folder);
      loaded = { owner: time.current.number, atMs: time.nowMs };
      return {
        names: Object.keys(file.calls),
        hasCheck: file.check != null,
        ignore: [file.ignore ?? []].flat(),
      } satisfies Loaded;
    }
    case 'handlers': {
      const marked = Object.entries(file.jobs ?? {}).map(([name, run]): Handler => ({
        facts: { kind: 'marked', name: `the job ${name}` },
        run: async () => (await run(), true),
      }));
      const all = [...(await Promise.all(handlerLists.map(async (list) => list()))).flat(), ...marked];
      handlers =
        task.names?.flatMap((name) =>
          all.splice(
            all.findIndex(({ facts }) => facts.name === name),
            1,
          ),
        ) ?? all;
      return handlers.map(({ facts }) => facts);
    }
    case 'job': {
      const [handler, owner] = [handlers[task.handler]!, time.current.number];
      callNames.set(owner, handler.facts.name);
      if (handler.facts.kind !== 'queue') ticks.add(owner);
      if (task.seed !== null) random.seed(owner, task.seed);
      return handler.facts.kind === 'marked' || task.isAwaited
        ? runNamed(() => handler.run())
        : runAs('background', () => handler.run());
    }
    case 'timers':
      return pendingTimers(handlers.map(({ timer }) => timer));
    case 'setup':
      setTracing(true, mostSetupStacks);
      return copyOfGiven(await runAs('setup', () => file.setup?.({ ids: task.ids, isLoadTest: task.isLoadTest })));
    case 'check':
      if ((await runNamed(() => file.check!(task.context))) === false) throw new Error('check returned false');
      return null;
    case 'call':
      return resultOfCall(task);
  }
}

async function resultOfCall({ name, seed, context }: Extract<Task, { kind: 'call' }>): Promise<unknown> {
  if (name === noCallName) return null;
  callNames.set(time.current.number, name);
  if (seed !== null) random.seed(time.current.number, seed);
  const value: unknown = await runNamed(() => file.calls[name]!({ ...context, effect }));
  // Compares the class name instead of using `instanceof`, because the first use of `Response` loads a large module.
  if (Object(value)[Symbol.toStringTag] !== 'Response') return plainData(value);
  const response = value as Response;
  return { status: response.status, body: response.bodyUsed ? null : await response.text() };
}

function apply(stimulus: Stimulus, owner: number): void {
  switch (stimulus.kind) {
    case 'data':
      return sockets.deliver(stimulus.socket, stimulus.bytes);
    case 'close':
      return sockets.close(stimulus.socket, stimulus.isReset);
    case 'effect':
      effects.get(stimulus.effect)?.();
      return void effects.delete(stimulus.effect);
    case 'timer':
      return time.fireNext(owner);
    case 'story':
      if (isStarting) for (const handler of handlers) handler.takeOver?.();
      isStarting = false;
      ticks.clear();
      for (const [at, handler] of handlers.entries()) handler.isMuted = at === stimulus.tick;
      time.forgetOwners();
      callNames.clear();
      random.forget();
      unguarded(forgetStandIns);
      return setTracing(stimulus.isTraced);
    case 'wait':
      return;
    default:
      void resultOf(stimulus).then(
        (value) => events.push({ kind: 'end', owner, answer: { value, error: null, draws: random.drawsOf(owner) } }),
        (error: unknown) => {
          if (stimulus.kind === 'load') refusal ??= error as LockbenchError;
          events.push({
            kind: 'end',
            owner,
            answer: { value: null, error: messageOf(error), thrown: thrownOf(error) },
          });
        },
      );
  }
}

const turn = (): Promise<void> => new Promise((resolve) => real.setImmediate(resolve));

/**
 * Waits until the app has nothing more to do. Checking other threads is slow, so this function waits for them only if
 * the app has reported no progress, such as a request or the end of a call.
 * @param isThorough True to wait for threads in any case.
 */
async function settle(isThorough: boolean): Promise<void> {
  const startMs = real.nowMs();
  const hasMoved = (): boolean => !isThorough && events.some(({ kind }) => kind !== 'open' && kind !== 'close');
  for (let [quiet, unreadMs] = [0, 0]; quiet < 2 && refusal === null;) {
    const hasNewJob = await (quiet === 1 && !hasMoved() ? startsJob(turn) : turn());
    const isUnread = unreadMs < unreadLimitMs && network!.isBusy;
    quiet = time.quickTimers > 0 || isUnread ? 0 : quiet + 1;
    const beforeMs = real.nowMs();
    if (isUnread) await turn();
    unreadMs = isUnread ? unreadMs + real.nowMs() - beforeMs : 0;
    if (quiet === 0 || hasMoved() || !(hasNewJob || areThreadsBusy() || (isStarting && programs.size > 0))) continue;
    quiet = -1;
    await new Promise((resolve) => real.setTimeout(resolve, 1));
    // While the app starts, returns after a second even if it is still busy. The parent process shows the loading
    // progress, and sends further `wait` messages until the app is ready.
    if (isStarting && real.nowMs() > startMs + 1000) return;
    if (real.nowMs() > startMs + threadLimitMs)
      uncontrolled(`a thread of the app has worked for ${threadLimitMs / 1000} s`, 'Turn this work off for the test.');
  }
}

process.on('unhandledRejection', onCrash);
answerRequests(
  async ({ stimulus, owner, nowMs, ...request }: AppRequest): Promise<AppAnswer> => {
    [time.nowMs, aheadMs] = [nowMs, request.aheadMs];
    if (stimulus.kind === 'load') install(stimulus);
    if (['load', 'setup', 'call', 'job', 'check'].includes(stimulus.kind)) time.addOwner(owner);
    try {
      time.cause(owner, () => apply(stimulus, owner));
    } catch (error) {
      onCrash(error);
    }
    if (stimulus.kind !== 'story') await settle(stimulus.kind === 'wait');
    network!.collectRefusal();
    if (refusal !== null) throw refusal;
    const isBusy = isStarting && (programs.size > 0 || areThreadsBusy());
    return { kind: 'ran', events: events.splice(0), timers: time.nextTimers(), isBusy };
  },
  undefined,
  (error) => (onCrash(error), true),
);
