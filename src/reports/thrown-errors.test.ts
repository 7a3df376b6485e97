/** From the errors that a lock throws to the line of `errors==0` and the last line. */
import { expect, it } from 'vitest';
import { resultOfRecords } from '../measure/run/records.testing.js';
import { planOf } from '../measure/run/testing.js';
import { ErrorLog } from '../measure/worker/error-log.js';
import { thresholdFacts } from './benchmark/facts.js';
import { runPage } from './benchmark/page.js';
import { exitLineIn } from './shared/testing.js';

async function reportWithRetried(error: Error, during = 'acquire') {
  const plan = await planOf({ strategy: 'single', workers: 2, contenders: 1, keys: 1, threshold: 'errors==0' });
  const log = new ErrorLog('');
  for (let count = 0; count < 3; count += 1) log.thrown(during, error);
  const requests = Array.from({ length: 20 }, (_, at) => ({ worker: at % 2, at: 45 * at, wait: 15, hold: 35 }));
  const result = await resultOfRecords(plan, [{ ms: 1000, requests, reports: [{ errorTable: log.table() }] }]);
  return { line: thresholdFacts(result)[0].text, exitLine: exitLineIn(runPage(result)) };
}

it('errors==0 names the errors that it leaves out', async () => {
  const { line, exitLine } = await reportWithRetried(new Error('the key is busy'));
  expect(line).toMatch(/^✓ .*: 0, not counting 3 errors taken to mean a busy key \(Error: the key is busy\)$/);
  expect(exitLine).toBe('PASS (exit 0)');
});

it.each([TypeError, ReferenceError])('a retried %o turns PASS into WARN', async (Kind) => {
  const { exitLine } = await reportWithRetried(new Kind('boom'));
  expect(exitLine).toContain(`WARN (exit 0): the lock threw a ${Kind.name} 3 times`);
});

it('an error of the job is not attributed to the lock', async () => {
  expect((await reportWithRetried(new TypeError('boom'), 'job')).exitLine).toBe('PASS (exit 0)');
});
