import { expect, it } from 'vitest';
import type { CommandKind, Excerpt } from '../../contract/index.js';
import { trafficOfRun } from '../../measure/run/seen-traffic.js';
import table from '../table.js';
import { runPage } from './page.js';
import { failed, result, run, type RunChanges } from './testing.js';

const textOf = (changes: RunChanges, brief = true): string =>
  table.render(runPage(result([run('ours', changes)])), { brief, colour: false, columns: 100 });
const kind = (command: string, count: number, more: Partial<CommandKind> = {}): CommandKind => ({
  command,
  count,
  refused: 0,
  failed: 0,
  replyUs: 500 * count,
  ...more,
});

it('shows the commands that matter for each job, over all rounds, and the key that nearly all jobs use', () => {
  const kinds = [
    kind('SET', 400, { refused: 300, failed: 4 }),
    kind('PING', 1),
    kind('INCR', 100, { commonKey: { key: 'stats', count: 95 } }),
  ];
  const seen = trafficOfRun([{ profile: { jobs: 100, kinds } }, { profile: { jobs: 100, kinds } }]);
  const text = textOf({ ...seen, keys: 50 });
  expect(text).toMatch(/SET +4 +75 % +1.0 % +500us\n +INCR +1 +0 % +0 % +500us\n/);
  expect(text).toContain('ours: nearly every job uses "stats"');
  expect(text).toContain('ours also sent PING (2).');
  expect([/PING +\d/.test(text), textOf({ ...seen, keys: 1 }).includes('nearly every')]).toEqual([false, false]);
});

it('shows a rare command if it is slow, and the number of jobs', () => {
  const usual = ['SET', 'GET', 'DEL', 'INCR', 'DECR', 'TTL'].map((command) => kind(command, 20_000));
  const kinds = [...usual, kind('KEYS', 5, { replyUs: 50_000 }), kind('PING', 5, { replyUs: 5000 })];
  const text = textOf(trafficOfRun([{ profile: { jobs: 20_000, kinds } }]));
  expect(text).toMatch(/counted in 20,000 jobs\n[^]* KEYS +0.00025 +0 % +0 % +10.0ms\n/);
  expect(text).not.toMatch(/PING +\d/);
});

it('has one row for a script whose text was sent in only one round', () => {
  const seen = trafficOfRun([
    { profile: { jobs: 2, kinds: [kind('EVALSHA 7157921', 2)] } },
    { profile: { jobs: 1, kinds: [kind('script(DEL)', 1)] }, scriptNames: [['EVALSHA 7157921', 'script(DEL)']] },
  ]);
  expect(seen).toEqual({ profile: { jobs: 3, kinds: [kind('script(DEL)', 3)] } });
});

it('says that jobs ran one after the other only if they did in every round', () => {
  expect(textOf(trafficOfRun([{ serialJobs: 40 }, { serialJobs: 60 }]))).toMatch(
    /^ours: jobs on different keys never ran[^]*All 100\s+jobs/,
  );
  expect(trafficOfRun([{ serialJobs: 40 }, {}])).toEqual({});
});

function excerpt(kindOfTrouble: Excerpt['kind'], untilMs: number): Excerpt {
  const lines = Array.from({ length: 40 }, (_, at) => ({
    atMs: at,
    who: ['w0'],
    text: `step ${at}${' and more'.repeat(at === 2 ? 20 : 0)}.`,
    count: 1,
    lastAtMs: at,
    isDecisive: at === 25 || at === 39,
  }));
  return { kind: kindOfTrouble, fromMs: 0, untilMs, lines, omitted: 0 };
}

it('prints at most 15 lines of the longest outage above the tables, with the decisive ones, and all with --verbose', () => {
  const seen = trafficOfRun([{ excerpts: [excerpt('outage', 1000)] }, { excerpts: [excerpt('outage', 3000)] }]);
  const blocks = textOf(seen).split('\n\n');
  const at = blocks.findIndex((block) => block.startsWith('ours: no job started for 3.00s'));
  expect([blocks[at].split('\n').length, blocks[at + 1].includes('throughput')]).toEqual([15, true]);
  expect(blocks[at]).toMatch(/step 0\.[^]*step 25\.\n.*step 39\.\n.*some lines are left out.*$/);
  expect(textOf(seen, false)).toContain('step 20.');
});

it('prints all decisive lines, however many, and says how many lines were not stored', () => {
  const { lines, ...rest } = excerpt('outage', 1000);
  const excerpts = [{ ...rest, lines: lines.map((line) => ({ ...line, isDecisive: true })) }];
  expect(textOf({ excerpts }).match(/step \d+|left out/g)).toEqual(lines.map((_, at) => `step ${at}`));
  expect(textOf({ excerpts: [{ ...rest, lines, omitted: 7 }] }, false)).toMatch(/step 39\.\n +… 7 lines in between/);
});

it('says that it saw no commands only of a lock that was watched and showed none', () => {
  const empty = { profile: { jobs: 9, kinds: [] } };
  const some = { profile: { jobs: 9, kinds: [kind('SET', 9)] } };
  const rounds = [[empty, {}], [{}], [empty, some], [{ ...empty, excerpts: [excerpt('outage', 1000)] }]];
  const says = rounds.map((one) => textOf(trafficOfRun(one)).includes('saw no commands of ours'));
  expect(says).toEqual([true, false, false, false]);
});

it('shows an overlap only if it is a violation', () => {
  const excerpts = [excerpt('overlap', 0)];
  const shows = (changes: RunChanges): boolean => textOf({ excerpts, ...changes }).includes('led to two holders');
  expect([shows({}), shows({ verdicts: [failed('mutual-exclusion', 1)] })]).toEqual([false, true]);
});
