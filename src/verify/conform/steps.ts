import { after, delay, nowMs } from '../../base/clock.js';
import type { AcquireOutcome, Grant, AcquireRequest } from '../../contract/index.js';
import { limits } from './limits.js';
import type { Client, Contention, Interval, CaseContext } from './types.js';
import { ensure, shown, forHowLong, ensureKind } from './verify.js';

const pollMs = 2;

/** Polls until `condition` is true. Returns false on timeout. */
export async function eventually(condition: () => boolean | Promise<boolean>): Promise<boolean> {
  const limitMs = nowMs() + limits.eventuallyMs;
  while (!(await condition())) {
    if (nowMs() > limitMs) return false;
    await delay(pollMs);
  }
  return true;
}

/** Waits until the time `atMs`, and never ends earlier. A plain `setTimeout` can end up to 1 ms too early. */
export function delayUntil(atMs: number): Promise<void> {
  const leftMs = atMs - nowMs();
  ensure(
    leftMs <= limits.eventuallyMs,
    `the client requested a short lease, but the lease is still valid ${forHowLong(leftMs)}`,
  );
  return new Promise((resolve) => void after(Math.max(0, leftMs), resolve));
}

export function isGranted(outcome: AcquireOutcome): outcome is Extract<AcquireOutcome, { kind: 'granted' }> {
  return outcome.kind === 'granted';
}

/**
 * Asserts that the lock is busy. Retries after an unclear result, such as a timeout.
 * @param situation Extra sentence for the error message, without a final period.
 */
export async function ensureBusy(client: Client, key: string, situation = ''): Promise<void> {
  const tries = 3;
  const more = situation === '' ? '' : `. ${situation}`;
  for (let i = 1; ; i += 1) {
    const outcome = await client.acquire(key);
    ensure(outcome.kind !== 'granted', `acquire() succeeded, although the lock was still held${more}`);
    if (outcome.kind === 'refused' && outcome.why === 'busy') return;
    ensure(
      i < tries,
      `the lock was held, but acquire() returned ${shown(outcome)} instead of "refused" (reason: busy)${more}`,
    );
    await client.quiesce();
  }
}

/**
 * Asserts that no keys of released locks remain on the servers. Ignores permanent keys, such as fencing counters.
 * @param event Start of the error message, for example "the lock was released twice".
 */
export async function ensureNothingLeft(world: CaseContext, clients: readonly Client[], event: string): Promise<void> {
  for (const client of clients) await client.quiesce();
  let left: readonly string[] = [];
  await eventually(async () => {
    // Check for pending releases before reading the keys. Otherwise, a release that finishes between the two steps
    // would cause a false failure.
    const isPending = clients.some((client) => client.backlog().pending > 0);
    left = await world.keysLeft();
    return left.length === 0 || !isPending;
  });
  const count = left.length === 1 ? '1 key of the lock was' : `${left.length} keys of the lock were`;
  ensure(left.length === 0, `${event}. After that, ${count} still on the servers`);
}

export async function release(client: Client, grant: Grant): Promise<void> {
  const outcome = await client.release(grant);
  ensureKind(outcome, 'released', 'the holder released its lock, but release()');
}

/**
 * Acquires and releases the lock `cycles` times. Returns the start and the end of each period in which the client held
 * the lock.
 */
export async function acquireRepeatedly(
  client: Client,
  key: string,
  request: Partial<AcquireRequest>,
  cycles: number,
  inside: () => Promise<void>,
): Promise<Interval[]> {
  const intervals: Interval[] = [];
  for (let i = 0; i < cycles; i += 1) {
    const grant = await client.hold(key, request);
    const enterMs = nowMs();
    await inside();
    intervals.push({ enterMs, leaveMs: nowMs(), validUntilMs: grant.validUntilMs });
    await client.release(grant);
  }
  return intervals;
}

const contendWaitMs = 10_000;
const insideMs = 1;

/** Starts at `startMs` to acquire the lock repeatedly, and holds it briefly each time. */
export async function contend(
  client: Client,
  { key, cycles, startMs, ttlMs = limits.leaseMs }: Contention,
): Promise<readonly Interval[]> {
  await delayUntil(startMs);
  return acquireRepeatedly(client, key, { ttlMs, waitMs: contendWaitMs }, cycles, () => delay(insideMs));
}

export function ensureApart(intervals: readonly Interval[]): void {
  const ordered = [...intervals].sort((a, b) => a.enterMs - b.enterMs);
  for (let i = 1; i < ordered.length; i += 1) {
    const before = ordered[i - 1];
    const untilMs = Math.min(before.leaveMs, before.validUntilMs);
    const overlapMs = untilMs - ordered[i].enterMs;
    ensure(overlapMs <= 0, `two clients held the lock at the same time, for ${overlapMs.toFixed(3)} ms`);
  }
}

/**
 * Runs `work`, and fails the test if it takes longer than the client's time limit.
 * @param situation Completes the error message "acquire() took too long while ...".
 */
export async function ensureWithin<T>(
  client: Client,
  call: string,
  situation: string,
  work: () => Promise<T>,
): Promise<T> {
  const startMs = nowMs();
  const result = await work();
  const tookMs = nowMs() - startMs;
  ensure(
    tookMs <= client.boundMs,
    `${call} took too long while ${situation}: ${tookMs.toFixed(0)} ms (limit: ${client.boundMs.toFixed(0)} ms)`,
  );
  return result;
}

/**
 * Asserts that a waiting client has acquired the lock at most `limitMs` after the lock became free.
 * @param client Begins the message, such as "the next client".
 * @param event What made the lock free, such as "the release".
 */
export function ensurePrompt(client: string, tookMs: number, event: string, limitMs: number): void {
  ensure(
    tookMs <= limitMs,
    `${client} acquired the lock too late: ${tookMs.toFixed(0)} ms after ${event} (limit: ${limitMs} ms)`,
  );
}

/** Time in ms to wait for a client to send its lock request. Some clients subscribe to a channel first. */
export const apartMs = 25;

/**
 * Waits until the client's lock request has reached the servers. Tests use this to queue clients in a known order. A
 * fixed delay would be unreliable on a busy machine.
 */
export async function enqueue<T>(client: Client, pending: Promise<T>): Promise<{ readonly pending: Promise<T> }> {
  // The caller awaits `pending` later. Without this line, Node.js would report an unhandled rejection if `pending`
  // fails before that.
  pending.catch(() => {});
  await client.answered();
  await delay(apartMs);
  await client.answered();
  return { pending };
}
