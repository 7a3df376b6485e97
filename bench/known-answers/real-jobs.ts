/** Known answers for jobs of real length, from a discrete-event model of an ideal lock on one key. */
import { seededRandom } from '../../src/base/random.js';
import { failedShare } from '../../src/measure/metrics/failed.js';
import { lockbench, within, type Part, type Row, type Tolerance } from './part.js';

const [clients, thinkMs, waitMs] = [8, 10, 5000];
/** A fair lock stays idle for two round trips between two jobs: the next client is woken, and then claims the lock. */
const fairHandoffMs = 2;
const releaseMs = 1;
const [warmupMs, modelMs] = [60_000, 36_000_000];

interface Answer {
  readonly meanMs: number;
  readonly failedPercent: number;
}

interface Client {
  /** The time of its next attempt. */
  atMs: number;
  /** The start of its current request. */
  sinceMs: number;
  tries: number;
}

/** Models ten hours of a lock that clients poll with a backoff, or of one that serves them in order. */
function modelOf(holdMs: number, isFair: boolean): Answer {
  const random = seededRandom(1, 'model');
  const asking = (ms: number): Client => {
    const atMs = ms + thinkMs * (0.5 + random());
    return { atMs, sinceMs: atMs, tries: 0 };
  };
  const all = Array.from({ length: clients }, () => asking(0));
  let [freeMs, requests, failed, totalMs] = [0, 0, 0, 0];
  for (;;) {
    const client = all.reduce((first, one) => (one.atMs < first.atMs ? one : first));
    const { atMs, sinceMs } = client;
    if (atMs > modelMs) return { meanMs: totalMs / requests, failedPercent: (100 * failed) / requests };
    const deadlineMs = sinceMs + waitMs;
    if (!isFair && atMs < freeMs && atMs < deadlineMs) {
      client.atMs = Math.min(deadlineMs, atMs + random() * Math.min(500, 5 * 2 ** client.tries++));
      continue;
    }
    const isGranted = isFair ? freeMs <= deadlineMs : atMs >= freeMs;
    const endMs = isGranted ? Math.max(atMs, freeMs) : deadlineMs;
    if (sinceMs >= warmupMs) {
      requests += 1;
      failed += Number(!isGranted);
      totalMs += endMs - sinceMs;
    }
    if (isGranted) freeMs = endMs + holdMs + (isFair ? fairHandoffMs : 0);
    Object.assign(client, asking(isGranted ? endMs + holdMs + releaseMs : endMs));
  }
}

const fourPoints: Tolerance = { text: '4 points', holds: (expected, measured) => Math.abs(measured - expected) <= 4 };
const command = '--strategy single,failover,redlock,redlock-fair --latency 1ms --retry full-jitter:5ms-500ms';

function rowsOf(holdMs: number): readonly Row[] {
  const [polling, fair] = [false, true].map((isFair) => modelOf(holdMs, isFair));
  return lockbench(`${command} --hold ${holdMs}ms`).runs.flatMap((run): Row[] => {
    const { meanMs, failedPercent } = run.strategy === 'redlock-fair' ? fair : polling;
    const name = `${run.strategy}, jobs of ${holdMs} ms`;
    return [
      [`${name}: mean wait in ms`, meanMs, (run.waitUs.mean ?? NaN) / 1000, within(10)],
      [
        `${name}: requests that succeeded, in %`,
        100 - failedPercent,
        100 - 100 * (failedShare(run) ?? NaN),
        fourPoints,
      ],
    ];
  });
}

export const realJobParts: Readonly<Record<string, Part>> = {
  jobs: {
    title: 'Jobs of real length',
    subject:
      'Does a comparison with long jobs give the true waits and failures? The expected values come from a discrete-event model of ten hours, in which an ideal lock is polled with a backoff, or serves its clients in order with two round trips for each handoff.',
    method: `Each job length is one run of \`${command}\` with that \`--hold\`: 8 clients on one key, which give up after 5 s.`,
    rows: () => [200, 1000].flatMap(rowsOf),
  },
};
