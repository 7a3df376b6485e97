/** Builds the report of `compare --against` for written costs of calls. */
import type { CallCosts, CallsAgainstDocument, Hold } from '../../compare/document.js';
import { regressionsOf } from '../../compare/regressions.js';
import type { Page } from '../../../reports/shared/page.js';
import { compared, version } from '../../../reports/comparison/against.testing.js';
import { callsAgainstPage } from './calls-page.js';

export const at = (line: number) => ({ file: 'app.ts', line });

export function call(name: string, change: Partial<Hold> = {}, more: Partial<CallCosts> = {}): CallCosts {
  const hold: Hold = {
    kind: 'lock',
    name: 'order:*',
    place: at(3),
    roundTrips: 3,
    sleepMs: 0,
    requests: [],
    effects: [],
    blocks: [],
    ...change,
  };
  const effects = hold.effects.map(({ text }) => ({ text, within: [hold.kind] }));
  return { name, roundTrips: hold.roundTrips + 2, connections: 1, holds: [hold], effects, failure: null, ...more };
}

export function pageOf(
  baseline: CallCosts[] | null,
  candidate: CallCosts[],
  more: Partial<CallsAgainstDocument> = {},
): Page {
  const regressions = regressionsOf(baseline ?? [], candidate);
  return callsAgainstPage({
    ...compared(version(), version()),
    kind: 'calls-against',
    strategy: 'shop',
    exitCode: regressions.length > 0 ? 4 : 0,
    isIdentical: false,
    whyUndecided: null,
    replay: 'npx lockbench simulate',
    baseline,
    candidate,
    regressions,
    thresholds: [],
    orders: [40, 40],
    newMistakes: [],
    oldMistakes: [],
    unclearMistakes: [],
    notes: [],
    ...more,
  });
}
