/**
 * Pauses a client just after it has requested the lock. The pause lasts until the lease has ended. A client that does
 * not check the clock afterwards uses the lock without a valid lease.
 * Sources: Kleppmann, "How to do distributed locking", "Breaking Redlock with bad timings" (second example), and
 * antirez.com/news/101 on step 3.
 */
import type { AffectedContender, Fault, FaultLab, InjectedFault } from '../contract/index.js';
import { copiesOf, serversWithLock } from './shared/held-lock.js';
import { eventTimeout } from './shared/missed-event.js';
import { pauseMs, describePause } from './shared/pause.js';

const grantShare = 0.75;
const stayShare = 0.3;
const pollMs = 5;
/** Time in ms within which a request for a free key reaches the servers. */
const replyMs = 500;
/** Report text for each possible result of the paused client's acquire call. */
const resultTexts: Readonly<Record<string, string>> = {
  granted: 'the client then used the lock',
  'too-late': 'the client did not use the lock, because its lease had already expired',
  busy: 'the client did not acquire the lock, because another client held it',
  unreachable: 'the client did not acquire the lock, because too few servers had replied',
};
/**
 * Maximum number of tries. A pause tests the lock only if the servers grant the lock to the paused client. If another
 * client already has the lock, the fault tries again.
 */
const maxTries = 8;

/**
 * Waits until enough servers have granted the lock to the stalled client. Returns false after a timeout. If the client's
 * token is unknown, a stored lock could belong to another client. The lock then counts only if it stays on the servers
 * for some time (`stayShare`). A lock that appears only after the stall does not count.
 * @param isFreeKey True if the request found its key free, so that it succeeds at once or not at all.
 */
async function isGranted(
  lab: FaultLab,
  caught: AffectedContender,
  stallMs: number,
  isFreeKey: boolean,
): Promise<boolean> {
  const needed = Math.max(1, copiesOf(lab) - lab.claims.toleratesDown);
  const windowMs = Math.min(lab.ttlMs, stallMs);
  const untilMs =
    lab.nowMs() + Math.min(windowMs * grantShare, isFreeKey && caught.token !== null ? replyMs : Infinity);
  const staysMs = caught.token === null ? windowMs * stayShare : 0;
  let sinceMs: number | null = null;
  let isOver = false;
  void caught.over.then(() => (isOver = true));
  while (lab.nowMs() < untilMs && !lab.hasEnded()) {
    const isStored = (await serversWithLock(lab, caught)).length >= needed;
    if (isOver || (isFreeKey && lab.isHeld(caught.key))) return false;
    sinceMs = isStored ? (sinceMs ?? lab.nowMs()) : null;
    if (sinceMs !== null && lab.nowMs() - sinceMs >= staysMs) return true;
    await lab.sleep(pollMs);
  }
  return false;
}

/**
 * Stalls clients whose key is free, until the servers grant the lock to one. Ends each other stall at once, because a
 * whole one can take most of the run. Returns null if there is no such client, as with a lock that queues its waiters.
 */
async function stallAtFreeKey(lab: FaultLab, ms: number): Promise<AffectedContender | null> {
  const startMs = lab.nowMs();
  let untilMs = startMs + lab.eventTimeoutMs;
  const action = { kind: 'stand-still', ms, needsFreeKey: true } as const;
  while (lab.claims.fifo !== true && lab.nowMs() < untilMs) {
    const caught = await lab.contenders.affectAt('acquire-sent', lab.fault.nth, action, untilMs - lab.nowMs());
    if (caught === null || (await isGranted(lab, caught, ms, true)) || lab.hasEnded()) return caught;
    caught.letGo();
    // The key is sometimes free, so keep trying for as long as a whole stall fits into the run.
    untilMs = Math.max(untilMs, startMs + lab.holderTimeoutMs + lab.ttlMs - ms);
  }
  return null;
}

/** Stalls any client. Its request can wait in a queue, and succeed later. */
async function stallAnyRequest(lab: FaultLab, ms: number): Promise<InjectedFault> {
  for (let stalls = 1; ; stalls += 1) {
    const caught = await lab.contenders.affectAt(
      'acquire-sent',
      lab.fault.nth,
      { kind: 'stand-still', ms },
      lab.eventTimeoutMs,
    );
    if (caught === null) throw eventTimeout('acquire-sent', lab.eventTimeoutMs, lab.fault.nth);
    if (await isGranted(lab, caught, ms, false)) return describeHit(lab, caught, ms);
    await Promise.race([caught.over, lab.sleep(caught.atMs + ms - lab.nowMs())]);
    if (!lab.hasEnded() && stalls < maxTries) continue;
    const stalled = stalls === 1 ? 'a client' : `clients ${stalls} times`;
    const why = `lockbench stalled ${stalled}, but saw no acquire succeed on the servers during a stall. Use more --keys, so that more requests find their key free`;
    return { ...describeStall(caught, ms), lasts: Promise.resolve(), probe: () => Promise.resolve(why) };
  }
}

function describeStall(caught: AffectedContender, ms: number): InjectedFault {
  return describePause(caught, ms, `after its client ${caught.name} had requested the lock on key ${caught.key}`);
}

async function describeHit(lab: FaultLab, caught: AffectedContender, ms: number): Promise<InjectedFault> {
  const strike = describeStall(caught, ms);
  const { outcome, stoodStillMs } = await caught.over;
  // The end of the run has cut the stall short, which the probe reports.
  if (stoodStillMs < ms) return strike;
  const result = resultTexts[outcome] ?? `the acquire returned "${outcome}"`;
  const what = `${strike.what}; the acquire succeeded on the servers during the stall; after the stall, ${result}`;
  return { ...strike, what, ...(outcome === 'granted' && isWithinTtl(lab, stoodStillMs) && { outlastedStallMs: ms }) };
}

/** Returns false for a lock that never expires or ends with its session, because the TTL does not limit it. */
function isWithinTtl({ claims, ttlMs }: FaultLab, stallMs: number): boolean {
  return claims.expires && claims.lease !== 'session' && stallMs < ttlMs;
}

export default {
  name: 'pause-acquire',
  help: 'stalls a client after it has requested the lock, so that it reads the reply too late',
  hits: 'contender',
  defaultTarget: '',
  events: ['acquire-sent'],
  options: {},
  needsLibraryDefaults: true,
  scorecard: {
    options: { contenders: 1, think: '20ms', ttl: '1s', duration: '5s' },
    predictions: [
      {
        locks: ['never-expires', 'postgres'],
        outcome: 'no lock',
        why: 'The stalled client holds the lock, and this lock never expires.',
      },
      {
        outcome: 'held',
        why: 'After the stall, the client checks the clock again, and does not use an expired lock.',
      },
    ],
  },
  needs: {},
  async strike(lab) {
    const ms = pauseMs(lab);
    const caught = await stallAtFreeKey(lab, ms);
    return caught === null ? stallAnyRequest(lab, ms) : describeHit(lab, caught, ms);
  },
} satisfies Fault;
