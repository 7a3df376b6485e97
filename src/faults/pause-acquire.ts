/**
 * Pauses a client just after it has requested the lock. The pause lasts until the lease has ended. A client that does
 * not check the clock afterwards uses the lock without a valid lease.
 * Sources: Kleppmann, "How to do distributed locking", "Breaking Redlock with bad timings" (second example), and
 * antirez.com/news/101 on step 3.
 */
import type { AffectedContender, Fault, FaultLab } from '../contract/index.js';
import { copiesOf, serversWithLock } from './shared/held-lock.js';
import { eventTimeout } from './shared/missed-event.js';
import { pauseMs, describePause } from './shared/pause.js';

const grantShare = 0.75;
const stayShare = 0.3;
const pollMs = 5;
/** Share of the time limit in which only a request for a free key is stalled. */
const freeKeyShare = 0.6;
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
/** Longer than any run, so `lab.sleep(longerThanRunMs)` returns only when the run ends. */
const longerThanRunMs = 86_400_000;

/**
 * Waits until enough servers have granted the lock to the paused client. Returns false after a timeout. If the client's
 * token is unknown, a stored lock could belong to another client. The lock then counts only if it stays on the servers
 * for some time (`stayShare`). A lock that appears only after the stall does not count.
 */
async function isGranted(lab: FaultLab, caught: AffectedContender, stallMs: number): Promise<boolean> {
  const needed = Math.max(1, copiesOf(lab) - lab.claims.toleratesDown);
  const windowMs = Math.min(lab.ttlMs, stallMs);
  const untilMs = lab.nowMs() + windowMs * grantShare;
  const staysMs = caught.token === null ? windowMs * stayShare : 0;
  let sinceMs: number | null = null;
  while (lab.nowMs() < untilMs) {
    const isStored = (await serversWithLock(lab, caught)).length >= needed;
    sinceMs = isStored ? (sinceMs ?? lab.nowMs()) : null;
    if (sinceMs !== null && lab.nowMs() - sinceMs >= staysMs) return true;
    await lab.sleep(pollMs);
  }
  return false;
}

/**
 * Stalls a client whose request will probably succeed, because each miss costs a whole stall. If the key is never seen
 * free, the lock queues its waiters, and any request can succeed later.
 */
async function stallRequest(
  { contenders, fault, claims, eventTimeoutMs }: FaultLab,
  ms: number,
): Promise<AffectedContender | null> {
  const stall = (needsFreeKey: boolean, limitMs: number): Promise<AffectedContender | null> =>
    contenders.affectAt('acquire-sent', fault.nth, { kind: 'stand-still', ms, needsFreeKey }, limitMs);
  if (claims.fifo === true) return stall(false, eventTimeoutMs);
  return (await stall(true, freeKeyShare * eventTimeoutMs)) ?? stall(false, (1 - freeKeyShare) * eventTimeoutMs);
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
  scorecard: {
    options: { contenders: 1, think: '20ms', ttl: '1s', duration: '5s' },
    needsLibraryDefaults: true,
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
    let over = false;
    void lab.sleep(longerThanRunMs).then(() => (over = true));
    for (let tries = 1; ; tries += 1) {
      const caught = await stallRequest(lab, ms);
      if (caught === null) throw eventTimeout('acquire-sent', lab.eventTimeoutMs, lab.fault.nth);
      const strike = describePause(
        caught,
        ms,
        `after its client ${caught.name} had requested the lock on key ${caught.key}`,
      );
      const granted = await isGranted(lab, caught, ms);
      const { outcome, stoodStillMs } = await caught.over;
      const result =
        outcome === 'answered'
          ? 'the client had read the reply before the stall'
          : `after the stall, ${resultTexts[outcome] ?? `the acquire returned "${outcome}"`}`;
      // The end of the run has cut the stall short, which the probe reports.
      if (stoodStillMs < ms) return strike;
      if (granted && outcome !== 'answered') {
        const hit = {
          ...strike,
          what: `${strike.what}; the acquire succeeded on the servers during the stall; ${result}`,
        };
        return outcome === 'granted' && isWithinTtl(lab, stoodStillMs) ? { ...hit, outlastedStallMs: ms } : hit;
      }
      const what = `${strike.what}; ${result}`;
      const why = `lockbench stalled ${tries === 1 ? 'a client' : `clients ${tries} times`}, but saw no acquire succeed on the servers during a stall. Use more --keys, so that a request is likelier to find its key free`;
      if (over || tries === maxTries) return { ...strike, what, probe: () => Promise.resolve(why) };
    }
  },
} satisfies Fault;
