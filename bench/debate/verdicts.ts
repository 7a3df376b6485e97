/** Explains the outcome of each story on the web page about Redlock's safety, with a command that reproduces it. */
import type { DebateChoice, DebateVerdict } from './choices.js';
import { billDollars, type PaymentStory } from './payment-choice.js';

const kleppmann = 'https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html';
const sanfilippo = 'http://antirez.com/news/101';
const redisDocs = 'https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/';

const faults = {
  clock: 'clock-jump',
  restart: 'restart-empty',
  away: 'delayed-restart',
  replica: 'promote-lagging',
} as const;

export function verdictOf(choice: DebateChoice, story: PaymentStory): DebateVerdict {
  const { lock, worker, server, checksTokens } = choice;
  const { paid, hasRefusal } = story;
  const strategy = `${lock}${checksTokens ? '-fenced' : ''}`;
  // For Redlock, suggests a real benchmark with the payments workload. Other locks get the faster `simulate` command.
  const late =
    lock === 'redlock'
      ? `--strategy ${strategy} --fault pause-before-write --workload payments${checksTokens ? ' --fencing reads+writes' : ''}`
      : `simulate ${strategy} --fault pause-before-write`;
  const simulate = `simulate ${lock}${server === 'none' ? '' : ` --fault ${faults[server]}`}`;
  const isPaidTwice = paid > billDollars;
  if (isPaidTwice && checksTokens)
    return {
      title: 'The fencing tokens started over',
      reason:
        'The only server also lost its token counter, and counts from 1 again. Fencing tokens must come from a store that never loses them.',
      source: {
        name: 'Kleppmann: Making the lock safe with fencing',
        url: `${kleppmann}#making-the-lock-safe-with-fencing`,
      },
      command: `simulate ${strategy} --fault restart-empty`,
    };
  if (isPaidTwice && !haveBothTheLock(story))
    return {
      title: 'Kleppmann was right',
      reason:
        'A lock must expire, or a crashed worker would hold it forever. But a stalled worker does not notice the expiry, and no lock can stop it.',
      source: {
        name: 'Kleppmann: Protecting a resource with a lock',
        url: `${kleppmann}#protecting-a-resource-with-a-lock`,
      },
      command: late,
    };
  if (isPaidTwice && server === 'replica')
    return {
      title: 'Sanfilippo had warned of this',
      reason:
        'Replication is asynchronous, so the promoted replica did not have the lock yet, and both workers acquired it. This is why he designed Redlock, with independent servers.',
      source: {
        name: 'Sanfilippo: Why failover-based implementations are not enough',
        url: `${redisDocs}#why-failover-based-implementations-are-not-enough`,
      },
      command: simulate,
    };
  if (isPaidTwice)
    return {
      title: 'Kleppmann was right',
      reason:
        server === 'clock'
          ? 'The lock depends on the clocks of its servers. One wrong clock was enough, and both workers held the lock.'
          : 'One server that lost the lock was enough, and both workers held it.',
      source: {
        name: 'Kleppmann: Breaking Redlock with bad timings',
        url: `${kleppmann}#breaking-redlock-with-bad-timings`,
      },
      command: simulate,
    };
  if (hasRefusal)
    return {
      title: 'Kleppmann’s advice works',
      reason:
        'Each acquire returns a higher number than the one before, called a fencing token. The bank records and checks that number on every read and write, so it rejects worker A’s stale charge.',
      source: {
        name: 'Kleppmann: Making the lock safe with fencing',
        url: `${kleppmann}#making-the-lock-safe-with-fencing`,
      },
      command: late,
    };
  if (worker === 'before-answer')
    return {
      title: 'Sanfilippo was right',
      reason:
        'The lock reads the clock before it contacts the servers, and again after their replies. If the replies arrive too late, the acquire fails.',
      source: { name: 'Sanfilippo: Is Redlock safe?', url: `${sanfilippo}#:~:text=Note%20steps%201%20and%203` },
      command: `simulate ${lock} --fault pause-acquire`,
    };
  if (server === 'away')
    return {
      title: 'Sanfilippo was right',
      reason: 'A server that stays down until every lock has expired cannot give a lock to a second worker.',
      source: {
        name: 'Sanfilippo: Performance, crash recovery and fsync',
        url: `${redisDocs}#performance-crash-recovery-and-fsync`,
      },
      command: simulate,
    };
  return {
    title: 'The lock did its job',
    reason: 'Worker B had to wait, and then learned that the customer had already paid.',
    source: null,
    command: `simulate ${lock}`,
  };
}

/** Returns whether two workers held the lock at the same time, both with a valid lease. */
function haveBothTheLock({ scene }: PaymentStory): boolean {
  const holders = scene.bars.filter(({ kind }) => kind === 'holds');
  return holders.some((one) =>
    holders.some((other) => one.lane < other.lane && one.fromMs < other.untilMs && other.fromMs < one.untilMs),
  );
}
