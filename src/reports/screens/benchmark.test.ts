import { expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { currentResult } from '../../stored/run.js';
import { checkedPage, runPage } from '../benchmark/page.js';
import html from '../html.js';
import markdown from '../markdown.js';
import { printed, exitLineIn } from '../shared/testing.js';
import table from '../table.js';
import { expectScreen, recordOf } from './screens.testing.js';

const resultOf = (name: string): Result => ({ ...currentResult(recordOf<Result>(name), name), folder: 'results/RUN' });

it.each([
  ['benchmark-default', '--strategy redlock', 0],
  ['benchmark-violation', '--strategy failover --fault promote-lagging@1s -d 3s', 5],
  ['benchmark-outage', '--strategy single --fault freeze@1s+1s -d 4s', 0],
  ['benchmark-threshold', "--strategy single --rate 200 --keys 100 -d 3s --threshold 'wait.p90<100us' ...", 4],
  ['benchmark-inconclusive', '--strategy single --rate 300 --hold 10ms -d 3s', 6],
  ['benchmark-bug', '--strategy ./lock.mjs --env REDIS_URL -d 2s', 5],
])('%s: %s', async (name, _, exitCode) => {
  const result = resultOf(name);
  expect(result.exitCode).toBe(exitCode);
  await expectScreen(name, runPage(result));
});

it('never says "no bugs found" about a lock with a bug, even if the result lacks that verdict', () => {
  const result = resultOf('benchmark-bug');
  const runs = result.runs.map((run) => ({ ...run, verdicts: [] }));
  const { blocks } = runPage({ ...result, runs });
  expect(blocks[0]).toMatchObject({ kind: 'diagnostic', label: 'bug' });
  expect(blocks.map(({ kind }) => kind)).not.toContain('lines');
});

it.each([table, markdown, html])(
  'a stored or shared $name report has the diagnostic, but no source code',
  (reporter) => {
    const text = printed(reporter, runPage(resultOf('benchmark-bug')));
    expect(text).toContain('findings.md');
    expect(text).toContain('lock.mjs:11');
    expect(text).not.toContain('redis.del');
  },
);

it('lockbench check shows the bug that the simulation found', () => {
  const page = checkedPage(resultOf('benchmark-bug'));
  expect(printed(table, page)).toMatch(/^FAIL {2}lock: [^]*^bug \[late-release]/m);
  expect(printed(table, checkedPage(resultOf('benchmark-default')))).toMatch(/^PASS {2}redlock: /);
});

it('the last line of a pass says if mutual exclusion was not tested', () => {
  const missed = resultOf('benchmark-threshold');
  const untested = { ...missed, exitCode: 0, runs: missed.runs.map((run) => ({ ...run, thresholds: [] })) };
  expect(exitLineIn(runPage(untested))).toBe('PASS (exit 0). Mutual exclusion was not tested.');
  const mixed = { ...untested, runs: [...untested.runs, ...resultOf('benchmark-default').runs] };
  expect(exitLineIn(runPage(mixed))).toBe('PASS (exit 0). Mutual exclusion was not tested in 1 of 2 runs.');
});
