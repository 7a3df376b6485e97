/** One process holds a lock while another waits for it. Measures the hand-over, and counts the waiter's requests. */
import { delay } from '../../../base/clock.js';
import { median } from '../../../base/statistics.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { cannotFinish, withClients, type Client } from './client.js';
import type { Readings } from './verdicts.js';
import { sum } from '../../../base/sum.js';

/** The times are irregular, so that no interval of polling meets all releases at the same phase. */
const firstHoldsMs = [113, 239, 571];
const confirmingHoldsMs = [137, 167, 211, 283, 359, 449, 631];

/** Returns null if the lock does not wait for that long. */
async function handOverAfter(holdMs: number, holder: Client, waiter: Client) {
  const name = await holder('hold');
  const [entered, released] = await Promise.all([waiter('wait', name), delay(holdMs).then(() => holder('release'))]);
  if (entered.atMs === null) return null;
  if (entered.atMs < released.atMs) throw cannotFinish('the waiter returned before the release');
  const lateMs = [entered, released].map(({ late }) =>
    Math.max(0, ...late.filter(({ atMs }) => atMs >= released.atMs).map(({ byMs }) => byMs)),
  );
  return {
    ...entered,
    ms: entered.atMs - released.atMs,
    lateMs: sum(lateMs),
    waitedMs: entered.atMs - entered.askedMs,
  };
}

export function handOver(setup: RealSetup, isConfirming: boolean): Promise<Readings> {
  return withClients([setup, setup], { readsRequests: true }, async (holder, waiter) => {
    const all = [];
    for (const holdMs of isConfirming ? confirmingHoldsMs : firstHoldsMs) {
      const one = await handOverAfter(holdMs, holder, waiter);
      if (one === null && all.length === 0) return {};
      if (one === null) throw cannotFinish('the waiter gave up');
      all.push(one);
    }
    const requests = sum(all.map((one) => one.requests));
    const [{ last }] = all;
    const seen = last && { cause: { text: `the waiter's last request is ${last.name}`, origin: last.origin } };
    return {
      'cost.wakeUp': {
        value: (1000 * sum(all.map(({ ms }) => ms))) / all.length,
        least: 1000 * median(all.map(({ ms, lateMs }) => ms - lateMs)),
        ...seen,
      },
      'cost.waiterRequests':
        requests === 0
          ? 'the requests of this lock cannot be seen'
          : { value: (1000 * requests) / sum(all.map(({ waitedMs }) => waitedMs)), ...seen },
    };
  });
}
