/**
 * Runs jobs with the lock from a user's file, and reports when each job began and ended. Runs in a child process, so
 * that a test can kill the client.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { exitWithParent, sendToParent, sendToParentNow } from '../base/child-process.js';
import { delay, every, nowMs } from '../base/clock.js';
import { watchUnseenCode } from '../base/connections.js';
import { lineIn } from '../base/import-file.js';
import { loadLockModule, whyNoLock } from '../base/lock-file.js';
import { guardConnections } from '../base/other-servers.js';
import { hideSecrets } from '../base/passwords.js';
import { errorData } from '../contract/errors.js';
import type { HandleLock, JobLock, LockFacts, ModuleLock } from '../contract/index.js';
import { PendingTimers } from './pending-timers.js';
import type { ClientError, FromClient, JobRequest, ToClient } from './protocol.js';

const retryMs = 15;
const heartbeatMs = 20;
/** The client extends a lease this many times per TTL, as most libraries do. */
const extensionsPerTtl = 3;

class JobFailure extends Error {
  override readonly message = 'this job fails on purpose, because lockbench tests what the lock does then';
}

const context = new AsyncLocalStorage<number>();
const timers = new PendingTimers(context);
let connected: ReadonlySet<string> = new Set();
let hasUnseenCode = false;
/** Functions that end a running job early. */
const running = new Map<number, () => void>();
const ended = new Set<number>();
let blockedMs = 0;
let lock: ModuleLock | null = null;
let file = '';

function report(message: FromClient): void {
  void sendToParent(message);
}

function errorOf(error: unknown): ClientError {
  return { text: hideSecrets(String(error)), line: lineIn(file, error) };
}

async function open(request: Extract<ToClient, { kind: 'open' }>): Promise<void> {
  ({ file } = request);
  Object.assign(process.env, request.env);
  const named = request.urls
    .map((url) => new URL(url))
    .map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
  connected = guardConnections({
    lock: request.strategy,
    topology: request.strategy.topology,
    named: () => named,
    announce: (text) => sendToParentNow({ kind: 'announced', text } as FromClient),
    refuse: (error) => report({ kind: 'refused', error: errorData(error) }),
  });
  try {
    const module = await loadLockModule(file);
    lock = await module!({ urls: request.urls });
    const wrong = whyNoLock(lock);
    if (wrong !== null) return report({ kind: 'unusable', reason: wrong, line: null });
    report({ kind: 'opened', hasJobs: 'withLock' in lock, canExtend: 'extend' in lock });
  } catch (error) {
    const { text, line } = errorOf(error);
    report({ kind: 'unusable', reason: text, line });
  }
}

/** Waits for `jobMs`, or until the parent process ends the job. */
async function work({ id, jobMs, fails }: JobRequest): Promise<void> {
  const isEnded = new Promise<void>((resolve) => running.set(id, resolve));
  await Promise.race([delay(ended.has(id) ? 0 : jobMs), isEnded]);
  running.delete(id);
  report({ kind: 'left', id, atMs: nowMs() });
  if (fails) throw new JobFailure();
}

async function runJob(request: JobRequest): Promise<void> {
  const { id, waitMs } = request;
  const untilMs = nowMs() + waitMs;
  let hasEntered = false;
  let error: ClientError | null = null;
  do {
    const calledMs = nowMs();
    // Leaves the context, because timers of the job do not belong to the lock.
    const job = ({ fence }: LockFacts = {}): Promise<void> =>
      context.exit(() => {
        hasEntered = true;
        report({ kind: 'entered', id, calledMs, atMs: nowMs(), fence: fence === undefined ? null : String(fence) });
        return work(request);
      });
    try {
      error = null;
      await context.run(id, () =>
        'withLock' in lock! ? runWithLock(lock, request, job) : runWithHandle(lock as HandleLock, request, job),
      );
    } catch (thrown) {
      if (!(thrown instanceof JobFailure)) error = errorOf(thrown);
    }
    if (!hasEntered) await delay(retryMs);
  } while (!hasEntered && !ended.has(id) && nowMs() < untilMs);
  report({ kind: 'settled', id, atMs: nowMs(), error });
}

async function runWithLock({ withLock }: JobLock, { key, ttlMs }: JobRequest, job: () => Promise<void>): Promise<void> {
  await withLock.call(lock, key, ttlMs, () => job());
}

async function runWithHandle(
  handles: HandleLock,
  { id, key, ttlMs, waitMs, extends: isExtended }: JobRequest,
  job: (facts: LockFacts) => Promise<void>,
): Promise<void> {
  const held = await handles.acquire(key, ttlMs, waitMs);
  if (!held) return;
  const extend = async (): Promise<void> => {
    // A client must stop its job if the lock is lost.
    if (!(await handles.extend!(held, ttlMs))) end(id);
  };
  const stop =
    isExtended && handles.extend !== undefined
      ? every(ttlMs / extensionsPerTtl, () => void extend().catch(() => {}))
      : () => {};
  try {
    await job(typeof held === 'object' ? held : {});
  } finally {
    stop();
    await handles.release(held);
  }
}

function end(id: number): void {
  ended.add(id);
  running.get(id)?.();
}

function watchEventLoop(): void {
  let lastMs = nowMs();
  every(heartbeatMs, () => {
    const atMs = nowMs();
    blockedMs = Math.max(blockedMs, atMs - lastMs - heartbeatMs);
    lastMs = atMs;
  });
}

exitWithParent();
// A rejection without a handler must not end the process, because the other jobs in it would end too.
process.on('unhandledRejection', () => {});
watchUnseenCode(() => void (hasUnseenCode = true));
process.on('message', (request: ToClient) => {
  switch (request.kind) {
    case 'open':
      return void open(request).then(watchEventLoop);
    case 'job':
      return void runJob(request);
    case 'end':
      return end(request.id);
    case 'run-timers':
      return report({ kind: 'ran-timers', id: request.id, intervalsMs: timers.run(request.id, request.leastMs) });
    case 'report':
      return report({ kind: 'reported', blockedMs, connected: [...connected], hasUnseenCode });
  }
});
