// @module-tag long
import { expect, it } from 'vitest';
import { runPlan, verdictOf } from '../../faults/testing.js';

it.each([
  { says: 'does not blame a lock whose thread stands still', waits: false, verdict: 'pass', exitCode: 0 },
  { says: 'blames a lock that waits for something else', waits: true, verdict: 'fail', exitCode: 5 },
])('$says after it has checked its lease', async ({ waits, verdict, exitCode }) => {
  const strategy = `./test-data/pauses-after-check.mjs@waits=${waits}`;
  const result = await runPlan({ strategy, contenders: '1', duration: '20s', operations: '40' });
  expect([verdictOf(result.runs[0], 'granted-in-time'), result.exitCode]).toEqual([verdict, exitCode]);
});
