import { describe, expect, it } from 'vitest';
import type { Demand, Span } from '../../../rules/outages.js';
import { rowFlags } from '../../../contract/index.js';
import type { AffectedHolder } from '../../../faults/shared/completed-fault.js';
import { historyOf, type Step } from '../../../verify/checks/testing.js';
import type { FailedSpan } from '../../record/failure-log.js';
import { GrantGaps } from './grant-gaps.js';

const endMs = 60_000;
const measuredClients = 2;
const unmeasured = { contender: measuredClients };
const grant = (enter: number, more: Partial<Step> = {}): Step => ({
  contender: 0,
  enter,
  leave: enter,
  validUntil: enter + 5000,
  ...more,
});
const failure = (fromMs: number, untilMs: number, key = 0): FailedSpan => ({ key, fromMs, untilMs });
const timesOf = (spans: readonly Span[]): string[] => spans.map(({ fromMs, untilMs }) => `${fromMs}..${untilMs}`);

function read(steps: Step[], paused: AffectedHolder[] = []): GrantGaps {
  const { rows, windowNs } = historyOf(steps);
  const gaps = new GrantGaps(windowNs, paused, measuredClients);
  for (const block of rows.blocks()) gaps.rows(block);
  return gaps;
}

describe('a gap between grants', () => {
  it.each<[string, Step[], string[]]>([
    ['is the whole run if there is no grant', [], ['0..60000']],
    ['lasts more than 250 ms', [grant(250), grant(500), grant(751), grant(endMs - 250)], ['500..751', '751..59750']],
    ['lies within the measurement', [grant(-900), grant(endMs + 300), grant(endMs + 900)], ['0..60000']],
    ['does not end with a request whose outcome is unknown', [grant(900, { flags: rowFlags.unknown })], ['0..60000']],
    ['does not end with the grant of an unmeasured client', [grant(900, unmeasured)], ['0..60000']],
    ['ends with a grant on any key', [grant(900, { contender: 1, key: 7 })], ['0..900', '900..60000']],
  ])('%s', (_, steps, expected) => expect(timesOf(read(steps).close([]))).toEqual(expected));

  it('is marked as the last one only if it reaches the end of the measurement', () => {
    expect(read([grant(900)]).close([])).toMatchObject([{ isLast: false }, { isLast: true }]);
    expect(read([grant(endMs - 1)]).close([])).toMatchObject([{ isLast: false }]);
  });
});

it('a further block continues the earlier ones, and only its first `count` rows are read', () => {
  const gaps = read([grant(900)]);
  const [block] = historyOf([grant(2000), grant(3000)]).rows.blocks();
  gaps.rows({ ...block, count: 1 });
  expect(timesOf(gaps.close([]))).toEqual(['0..900', '900..2000', '2000..60000']);
});

it('the grants before the measurement are the warm-up', () => {
  const steps = [grant(-900, { flags: rowFlags.unknown }), grant(-700), grant(-1), grant(0), grant(5)];
  expect(read(steps).warmup).toEqual({ grants: 2, fromMs: -700 });
  expect(read([grant(5)]).warmup).toEqual({ grants: 0, fromMs: 0 });
});

describe('the demand in a gap', () => {
  const demandsOf = (steps: Step[], failures: FailedSpan[] = []): readonly Demand[] =>
    read(steps).close(failures)[0].demands;

  it('includes requests that waited, and requests that failed', () => {
    expect(demandsOf([grant(900, { acquireMs: 600 })], [failure(100, 200)])).toEqual([
      { fromMs: 300, untilMs: 900, hasFailed: false, heldUntilMs: -Infinity },
      { fromMs: 100, untilMs: 200, hasFailed: true, heldUntilMs: -Infinity },
    ]);
  });

  it('includes each request that overlaps the gap, but none that only touches it', () => {
    const gaps = read([grant(1000), grant(2000)]).close([failure(1000, 2000), failure(999, 2001)]);
    expect(gaps.map(({ demands }) => timesOf(demands))).toEqual([
      ['999..2001'],
      ['1000..2000', '999..2001'],
      ['999..2001'],
    ]);
  });

  it('includes a release that began before the gap and is still under way', () => {
    const steps = [grant(10, { leave: 20, releaseMs: 700 }), grant(30, { leave: 40, releaseMs: 60 }), grant(100)];
    expect(demandsOf(steps)).toEqual([{ fromMs: 20, untilMs: 720, heldUntilMs: 20, hasFailed: false }]);
  });

  it('leaves out the release of a holder whose lease had ended', () => {
    expect(demandsOf([grant(10, { validUntil: 19, leave: 20, releaseMs: 700 })])).toEqual([]);
  });

  it('knows the holder of the key for which a granted request has waited', () => {
    const steps = [grant(10, { key: 3, leave: 500 }), grant(900, { key: 3, acquireMs: 800 })];
    expect(demandsOf(steps)).toContainEqual({ fromMs: 100, untilMs: 900, heldUntilMs: 500, hasFailed: false });
  });
});

describe('a key counts as held', () => {
  const holder = grant(100, { key: 3, leave: 900 });
  const pause = { key: 3, contender: 0, fromMs: 400, untilMs: 800 };
  const manyOthers = Array.from({ length: 600 }, (_, at) => grant(101 + at / 4));

  it.each<[string, Step[], AffectedHolder[], number]>([
    ['until its holder leaves', [{ ...holder, releaseMs: 50 }], [], 900],
    ['until the lease ends', [{ ...holder, validUntil: 600 }], [], 600],
    ['until its holder is paused', [holder], [pause], 400],
    ['while another client is paused', [holder], [{ ...pause, contender: 1 }], 900],
    ['after an earlier pause of its holder', [holder], [{ ...pause, fromMs: 50, untilMs: 100 }], 900],
    ['until the last of two holders leaves', [holder, { ...holder, enter: 200, leave: 700 }], [], 900],
    ['by a holder from the warm-up', [{ ...holder, enter: -100 }], [], 900],
    ['after many grants on other keys', [holder, ...manyOthers], [], 900],
    ['by a short job of a measured client', [{ ...holder, leave: 350 }], [], 350],
    ['by a long job of an unmeasured client', [{ ...holder, ...unmeasured, leave: 351 }], [], 351],
    ['never by a short job of an unmeasured client', [{ ...holder, ...unmeasured, leave: 350 }], [], -Infinity],
    ['never by the holder of another key', [{ ...holder, key: 4 }], [], -Infinity],
  ])('%s', (_, steps, paused, heldUntilMs) => {
    const [gap] = read(steps, paused).close([failure(300, 2000, 3)]);
    expect(gap.demands.at(-1)).toEqual({ fromMs: 300, untilMs: 2000, hasFailed: true, heldUntilMs });
  });
});
