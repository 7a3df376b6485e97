/** The first line, the table and the CI cases of `compare --against` must tell the same facts. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { GrowthFigure, GrowthName } from '../../contract/growth.js';
import { costNames, isStallCost, type LockFinding, type ThresholdResult } from '../../contract/index.js';
import type { ProbeChange } from '../../contract/probes.js';
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import type { Metric } from '../../measure/compare/evaluate.js';
import { csvRowsOf } from '../shared/lines.testing.js';
import type { Block, Page } from '../shared/page.js';
import table from '../table.js';
import { againstPage } from './against-page.js';
import { acceptOf, caseNamesOf, changed, compared, diagnosticsOf, rowsOf, version } from './against.testing.js';
import { statusIn } from '../shared/testing.js';

const origin = { file: 'src/lock.mjs', line: 14, packages: [] };
const exists = { commands: [{ name: 'EXISTS', roundTrip: 1, isRelease: false, origin }] };
const grown = (name: GrowthName, large: number, more: Partial<GrowthFigure> = {}): GrowthFigure => ({
  name,
  small: 1,
  large,
  grows: large > 9,
  ...more,
});
const growing = (...figures: GrowthFigure[]) => version({}, { figures });

describe('a change with a loss, a gain and an accepted cost', () => {
  const before = version({ 'cost.roundTrips': [1], 'cost.acquire': [9000], 'cost.bytes': [300], 'cost.commands': [7] });
  const now = version(
    { 'cost.roundTrips': [2], 'cost.acquire': [4000], 'cost.bytes': [5000], 'cost.commands': [7] },
    {},
    exists,
  );
  const pageOf = () => againstPage(compared({ ...before, mistakes: ['late-release'] }, now, 'cost.bytes'));

  it('explains the loss at its line, and offers to accept only that', () => {
    const page = pageOf();
    expect(page).toMatchObject({
      verdict: {
        outcome: 'failed',
        status: { verdict: 'FAIL', text: expect.stringContaining('1 regression, 1 accepted regression') as string },
      },
      suites: [{ name: 'lock against main', properties: { revision: 'main', commit: 'a', exitCode: 4 } }],
    });
    expect(diagnosticsOf(page)).toMatchObject([
      {
        name: '[cost.roundTrips]',
        source: origin,
        explanation: [{ label: 'Cause', text: 'lock.mjs:14 sends EXISTS.' }],
      },
    ]);
    expect(acceptOf(page)).toBe('--accept cost.roundTrips=2');
    expect(page.suites[0].summary).toMatch(/^FAIL [^]*--accept cost.roundTrips=2/);
  });

  it('marks each row that has changed', () => {
    expect(rowsOf(pageOf()).filter((row) => row.split(' | ').length > 3)).toEqual([
      'late-release | present | not found | ✓ gone [good]',
      'round trips per uncontended acquire | 1 | 2 | ✗ regressed [violation]',
      'uncontended acquire latency | 9.00ms | 4.00ms | ✓ improved [good]',
      'bytes sent per acquire + release | 300 | 5,000 | accepted',
    ]);
  });

  it('gives the same figures to CI, spreadsheets and charts', () => {
    const page = pageOf();
    expect(caseNamesOf(page).filter((line) => !line.startsWith('passed'))).toEqual([
      'failure | cost | cost.roundTrips | src/lock.mjs:14',
    ]);
    expect(page.suites[0].cases[1].message).toMatch(/2 round trips instead of 1, because lock.mjs:14 sends EXISTS$/);
    expect(csvRowsOf(page)[2]).toEqual({
      answer: 'worse',
      notDecided: '',
      leftOut: 'probes; CPU time; real time',
      strategy: 'lock',
      revision: 'a',
      cost: 'cost.acquire',
      unit: 'us',
      baseline: 9000,
      candidate: 4000,
      verdict: 'better',
    });
    expect(page.points[2]).toEqual({
      name: 'lock: cost.acquire',
      unit: 'us',
      value: 4000,
      extra: 'time for a free lock',
      better: 'smaller',
    });
  });
});

function timed(
  verdict: Metric['verdict'],
  estimate: number,
  more: Partial<RealTimePart> = {},
): Partial<AgainstDocument> {
  const change = { estimate, low: estimate - 0.3, high: estimate + 0.1 };
  const rate: Metric = {
    name: 'throughput',
    unit: 'hz',
    gated: true,
    baseline: 800,
    candidate: 800 * (1 + estimate),
    change,
    verdict,
    floor: 0.25,
    smallest: 0.3,
  };
  const metrics = [{ ...rate, name: 'cycleP50', unit: 'us', gated: false } as const, rate];
  return {
    realTime: [
      { keys: 'free', verdict, why: '', metrics, violations: { baseline: 0, candidate: 0 }, folder: null, ...more },
    ],
  };
}
const late: LockFinding = {
  name: 'late-release',
  isMistake: true,
  text: 'A deleted the lock of B',
  file: 'src/lock.mjs',
  place: 'lock.mjs:11',
};
const endless: LockFinding = { name: 'never-expires', isMistake: true, text: 'the key stays' };
const leak: LockFinding = { name: 'leak', isMistake: false, text: 'timers stay' };
const limit = (text: string, ok: boolean, observed: number | null) =>
  ({ text, ok, observed, unit: 'us', why: 'it was not counted' }) as ThresholdResult;
const probe = (name: ProbeChange['name'], baseline: number, candidate: number): ProbeChange => ({
  name,
  baseline,
  candidate,
  verdict: candidate > baseline ? 'worse' : 'better',
  isAccepted: false,
});
const undecided = { ...version(), isDecided: false };
const scripts = 'growth.names.scripts';
const lostBytes = version({ 'cost.bytes': undefined as never }, {}, { whyMissing: 'it uses TLS' });

interface Example {
  readonly of: () => AgainstDocument;
  /** All CI cases that have not passed. */
  readonly cases?: readonly string[];
}

const examples: Record<string, Example> = {
  'no change': {
    of: () => changed(timed('equivalent', 0)),
  },
  'two new bugs': {
    of: () =>
      changed(
        { changedLines: { 'lock.ts': [5, 9] } },
        { newMistakes: [late, endless], candidate: { ...version(), mistakes: [late.name, endless.name] } },
      ),
    cases: ['failure | mistake | late-release | src/lock.mjs:11', 'failure | mistake | never-expires | lock.ts:5'],
  },
  'an existing bug': {
    of: () => changed({ changedLines: { 'lock.ts': [5] } }, { oldMistakes: [endless], newNotes: [leak] }),
    cases: ['skipped | mistake | never-expires'],
  },
  'a new lock': {
    of: () => changed({ whyNoBaseline: 'main lacks it' }, { baseline: null, costs: [], newNotes: [leak] }),
  },
  'a broken lock without a working baseline': {
    of: () =>
      changed(
        { whyNoBaseline: 'main does not load' },
        { baseline: null, costs: [], newMistakes: [endless], baselineFailure: { hint: 'Commit lock.js.' } },
      ),
    cases: ['error | validity | baseline', 'failure | mistake | never-expires'],
  },
  'identical files': {
    of: () => changed({ isIdentical: true }, { candidate: { ...undecided, costs: null }, costs: [] }),
    cases: ['skipped | validity | search for mistakes'],
  },
  'an inconclusive bug check': {
    of: () => changed({}, { candidate: undecided }),
    cases: ['error | validity | search for mistakes'],
  },
  'two holders in a timed run': {
    of: () => changed(timed('equivalent', 0, { violations: { baseline: 0, candidate: 3 } })),
    cases: ['failure | real time | mutual exclusion'],
  },
  'half the throughput': {
    of: () => changed(timed('regression', -0.5)),
    cases: ['failure | real time | free keys'],
  },
  'an accepted throughput': {
    of: () => changed({ ...timed('regression', -0.5), accepted: ['real-time'] }),
  },
  'four times the throughput': {
    of: () => changed(timed('improvement', 3)),
  },
  // With 30 % fewer locks per second, each takes 1 / 0.7 = 1.43 times as long.
  noise: {
    of: () => changed(timed('inconclusive', 0)),
    cases: ['skipped | real time | free keys'],
  },
  'a stall with --inconclusive fail': {
    of: () =>
      changed({
        ...timed('inconclusive', 0, { verdict: 'invalid', why: 'it stalled', metrics: [] }),
        inconclusiveFails: true,
      }),
    cases: ['failure | real time | free keys'],
  },
  thresholds: {
    of: () =>
      changed(
        { changedLines: { 'lock.ts': [5] } },
        { thresholds: [limit('a<9ms', true, 1), limit('b<1ms', false, 3000), limit('c<2ms', false, null)] },
      ),
    cases: ['failure | threshold | b<1ms', 'failure | threshold | c<2ms'],
  },
  'a cost that is no longer counted': {
    of: () => compared(version(), lostBytes),
    cases: ['error | cost | cost.bytes'],
  },
  'a cost that was never counted': {
    of: () => compared(lostBytes, lostBytes),
    cases: ['skipped | cost | cost.bytes'],
  },
  'no costs at all': {
    of: () => compared({ ...version(), costs: null }, { ...version(), costs: null }),
  },
  'an accepted trade': {
    of: () =>
      changed(
        timed('equivalent', 0),
        {},
        compared(
          version({ 'cost.roundTrips': [2], 'cost.commands': [8] }),
          version({ 'cost.roundTrips': [3], 'cost.commands': [5] }),
          'cost.roundTrips=3',
        ),
      ),
  },
  'worse scaling and a higher cost': {
    of: () =>
      compared(growing(grown(scripts, 3)), version({ 'cost.commands': [4] }, { figures: [grown(scripts, 2000)] })),
    cases: ['failure | cost | cost.commands', `failure | growth | ${scripts}`],
  },
  'worse scaling and a new connection': {
    of: () =>
      compared(growing(grown(scripts, 3)), version({ 'cost.connections': [1] }, { figures: [grown(scripts, 2000)] })),
    cases: ['failure | cost | cost.connections', `failure | growth | ${scripts}`],
  },
  'a counted and a larger measured scaling regression': {
    of: () =>
      compared(
        growing(grown('growth.keys.serverTime', 8)),
        growing(
          grown('growth.keys.serverTime', 80_000),
          grown('growth.keys.commands', 12, { cause: { how: 'sends', command: 'SCAN', origin } }),
        ),
      ),
    cases: ['failure | growth | growth.keys.serverTime', 'failure | growth | growth.keys.commands | src/lock.mjs:14'],
  },
  'accepted scaling': {
    of: () => compared(growing(grown(scripts, 3)), growing(grown(scripts, 2000)), scripts),
  },
  'better scaling': {
    of: () => compared(growing(grown(scripts, 2000)), growing(grown(scripts, 3))),
  },
  'scaling that is no longer counted': {
    of: () => compared(growing(grown(scripts, 3)), version({}, { missing: { [scripts]: 'it hung' } })),
    cases: [`error | growth | ${scripts}`],
  },
  'faster polling': {
    of: () =>
      changed(
        {
          probes: [
            probe('cost.wakeUp', 90_000, 3000),
            probe('cost.waiterRequests', 10, 400),
            probe('cost.rowsRead', 2, 2000),
          ],
        },
        { candidate: version({}, {}, exists) },
      ),
    cases: [
      'failure | probe | cost.waiterRequests | src/lock.mjs:14',
      'failure | probe | cost.rowsRead | src/lock.mjs:14',
    ],
  },
  'more CPU time': {
    of: () =>
      changed({
        probes: [
          { ...probe('cost.rowsRead', 2, 0), candidate: null, verdict: 'unknown', why: 'it hung' },
          { ...probe('cost.wakeUp', 5, 70_000), isAccepted: true },
        ],
        cpu: {
          baseline: 20,
          candidate: 90,
          verdict: 'worse',
          isAccepted: false,
          grown: [{ ...origin, name: '', isInPackage: false, addedUs: 60 }],
        },
      }),
    cases: ['skipped | probe | cost.rowsRead', 'failure | probe | CPU time | src/lock.mjs:14'],
  },
  'a bug that is gone and one that stays': {
    of: () =>
      changed(
        {},
        { oldMistakes: [late] },
        compared({ ...version(), mistakes: [late.name, endless.name] }, { ...version(), mistakes: [late.name] }),
      ),
    cases: ['skipped | mistake | late-release | src/lock.mjs:11'],
  },
  'no bug is gone after an inconclusive check': {
    of: () =>
      compared({ ...version(), mistakes: [late.name] }, { ...version({ 'cost.commands': [3] }), isDecided: false }),
    cases: ['error | validity | search for mistakes', 'failure | cost | cost.commands'],
  },
  'two holders in a timed run, with an existing bug': {
    of: () =>
      changed(timed('equivalent', 0, { violations: { baseline: 0, candidate: 3 } }), { oldMistakes: [endless] }),
    cases: ['skipped | mistake | never-expires'],
  },
  'worse values that do not fail': {
    of: () =>
      changed(
        {
          cpu: { baseline: 20, candidate: 30, verdict: 'higher', isAccepted: false, grown: [] },
          jobsAtOnce: { baseline: 50, candidate: 10, verdict: 'lower' },
        },
        {},
        compared(version({ 'cost.commands': [5] }), growing(grown('growth.names.counters', 2000))),
      ),
  },
  'a probe that only the new version cannot finish': {
    of: () =>
      changed({ probes: [{ ...probe('cost.manyNames', 2, 0), candidate: null, verdict: 'unknown', why: 'it threw' }] }),
    cases: ['skipped | probe | cost.manyNames'],
  },
  'costs of only the new version': {
    of: () =>
      changed(
        timed('equivalent', 0),
        {},
        compared(
          { ...version(), costs: null },
          version({}, {}, { values: { 'cost.commands': [2] }, whyMissing: 'it uses TLS' }),
        ),
      ),
    cases: costNames.filter((name) => !isStallCost(name)).map((name) => `skipped | cost | ${name}`),
  },
  'an interruption': { of: () => ({ ...changed({ partial: true }), exitCode: 130 }) },
};

const verdicts: Readonly<Record<number, RegExp>> = { 0: /^(PASS|INCONCLUSIVE)$/, 4: /^FAIL$/, 5: /^FAIL$/ };

it.each(Object.entries(examples))('has the right CI cases and verdict for %s', (_, { of, cases = [] }) => {
  const document = of();
  const page = againstPage(document);
  expect(caseNamesOf(page).filter((line) => !/^(passed|skipped . answer)/.test(line))).toEqual(cases);
  expect(statusIn(page).verdict).toMatch(verdicts[document.exitCode] ?? /^INCONCLUSIVE$/);
  expect(document.exitCode === 0).toBe(!document.partial && cases.every((line) => line.startsWith('skipped')));
});

/** Leaves out what is the same in all examples: the versions, and the rows without a mark. */
function essentialsOf(block: Block): readonly Block[] {
  if (block.kind === 'lines') return [{ ...block, lines: block.lines.filter(({ label }) => label !== 'Versions') }];
  if (block.kind !== 'table') return [block];
  const isShown = (_: unknown, at: number): boolean => block.rows[at].hasChanged === true;
  const rows = block.rows.filter(isShown);
  const columns = block.columns.map((column) => ({ ...column, cells: column.cells.filter(isShown) }));
  return rows.length === 0 ? [] : [{ ...block, rows, columns }];
}

it('words each example as in the snapshot', async () => {
  const textOf = (page: Page): string =>
    table.render({ ...page, intro: [], blocks: page.blocks.flatMap(essentialsOf) }, { columns: 80, colour: false });
  const texts = Object.entries(examples).map(([name, { of }]) => `==== ${name}\n${textOf(againstPage(of()))}`);
  const file = join(import.meta.dirname, '../../../../test-data/screens/compare-edge-cases.txt');
  await expect(texts.join('\n')).toMatchFileSnapshot(file);
});
