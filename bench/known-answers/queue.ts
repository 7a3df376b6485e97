/** Compares the wait for a fair lock with the formula for a queue with random arrivals and one server. */
import { readRounds } from '../../src/stored/round.js';
import { lockbench, run, type Part, type Row } from './part.js';

const lock = '--strategy single-fair --keys 1 --hold 10ms --contenders 50';

/** Returns the time in ms from each grant to the next one, if the next request was already waiting at the release. */
function serviceTimesMs(folder: string): readonly number[] {
  const times: number[] = [];
  let last = { enterNs: -Infinity, leaveNs: -Infinity };
  const { rows } = readRounds(folder)[0].history(() => {});
  for (const { count, enterNs, leaveNs, acquireUs } of rows.blocks()) {
    for (let at = 0; at < count; at += 1) {
      const askedNs = enterNs[at] - 1000 * acquireUs[at];
      if (askedNs < last.leaveNs) times.push((enterNs[at] - last.enterNs) / 1e6);
      last = { enterNs: enterNs[at], leaveNs: leaveNs[at] };
    }
  }
  return times;
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

function queueRows(): readonly Row[] {
  const saturatedHz = run(`${lock} --think 0 --duration 10s`).throughputHz ?? NaN;
  return [30, 60, 80].map((percent): Row => {
    const rate = ((saturatedHz * percent) / 100).toFixed(1);
    const { runs, folder } = lockbench(`${lock} --load random --rate ${rate} --duration ${2 * percent}s`);
    const [{ waitUs, latencyUs, attempts, durationMs }] = runs;
    // `acquire` has only the requests that did not have to queue.
    const freeMs = ((latencyUs.sendDelay.mean ?? NaN) + (latencyUs.acquire.mean ?? NaN)) / 1000;
    const times = serviceTimesMs(folder ?? '');
    const perMs = attempts / durationMs;
    const queuedMs = (perMs * mean(times.map((ms) => ms ** 2))) / (2 * (1 - perMs * mean(times)));
    return [`mean wait at ${percent} % load, in ms`, freeMs + queuedMs, (waitUs.mean ?? NaN) / 1000];
  });
}

export const queuePart: Part = {
  title: 'A fair lock against the Pollaczek-Khinchine formula',
  subject:
    'A fair lock with random arrivals is a queue with one server, so queueing theory predicts its mean wait. Here, requests for `single-fair` arrive at random and hold the lock for 10 ms.',
  method:
    'The expected wait is λE[S²] / (2 (1 − λE[S])), plus the mean acquire time of the requests that did not have to queue. λ is the arrival rate, and S is the time from one acquire to the next while a request is waiting. All inputs come from the run itself, because an error of 1 % in S changes the result by 6 % at 80 % load.',
  rows: queueRows,
};
