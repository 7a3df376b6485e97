/** Describes how long the calls of an application test hold their locks, and what they do meanwhile. */
import { formatCount, formatSettingMs } from '../../../base/units.js';
import { countOf, inWords } from '../../../base/words.js';
import {
  callCosts,
  heldMs,
  roundTripMs,
  type CallCosts,
  type CallsAgainstDocument,
  type Hold,
  type Regression,
} from '../../compare/document.js';
import { acceptTarget, counterpartOf, regressionsOf } from '../../compare/regressions.js';
import { acceptValue } from '../../../rules/limits.js';
import { excessText, limitOf, notChecked, type ChangeGroup, type ChangeRow } from '../../../reports/shared/changes.js';
import { explained, type MetricChange } from '../../../reports/comparison/metric-change.js';
import { sum } from '../../../base/sum.js';

type Cost = Regression['cost'];
type Description = Pick<MetricChange, 'text' | 'cause' | 'observed'>;

const heldText = (hold: Hold): string => formatSettingMs(heldMs(hold));
const effectsIn = ({ effects }: Hold): number => sum(effects, ({ count }) => count);
const perSecond = (hold: Hold): number => Number((1000 / (heldMs(hold) + roundTripMs)).toPrecision(2));

function longerHold({ call, hold, cause }: Regression, before: Hold): Description {
  const text = `${call} holds ${hold.name} for ${heldText(hold)} instead of ${heldText(before)}, which limits each such lock to ${perSecond(hold)} calls per second instead of ${perSecond(before)}`;
  if (cause !== null) {
    const who = cause.place === null ? call : `${cause.place.file}:${cause.place.line}`;
    return { text, cause: `${who} sends "${cause.text}" ${countOf(cause.count, 'time')}` };
  }
  if (hold.sleepMs <= before.sleepMs) return { text };
  return { text, observed: `${call} sleeps for ${formatSettingMs(hold.sleepMs)} of that time` };
}

function describe(regression: Regression): Description {
  const { cost, call, hold, before, cause } = regression;
  if (cost === 'cost.hold' && before !== null) return longerHold(regression, before);
  if (cost === 'cost.sharedLocks')
    return { text: `${call} now blocks calls of ${inWords(hold.blocks)} for other ids while it holds ${hold.name}` };
  const where = hold.kind === 'lock' ? 'while it holds' : 'inside';
  return { text: `${call} now performs the side effect "${cause?.text}" ${where} ${hold.name}` };
}

export const regressionText = (regression: Regression): string => explained(describe(regression));

export const sourceOfRegression = ({ cause, hold }: Regression): Hold['place'] => cause?.place ?? hold.place;

const labels: Readonly<Record<Cost, (call: string, hold: Hold) => string>> = {
  'cost.hold': (call, { name }) => `${call} holds ${name}`,
  'cost.heldEffects': (call, { name }) => `${call}: side effects within ${name}`,
  'cost.sharedLocks': (call, { name }) => `${call}: ${name} blocks other ids`,
};

const values: Readonly<Record<Cost, (hold: Hold) => string>> = {
  'cost.hold': heldText,
  'cost.heldEffects': (hold) => formatCount(effectsIn(hold)),
  'cost.sharedLocks': ({ blocks }) => (blocks.length > 0 ? 'yes' : 'no'),
};

function plainRow(cost: Cost, call: string, before: Hold | null, now: Hold | null, named: Hold): ChangeRow {
  const cell = (hold: Hold | null): string => (hold === null ? '-' : values[cost](hold));
  return { label: labels[cost](call, named), before: cell(before), now: cell(now), mark: 'same' };
}

function excessOf({ cost, hold, before }: Regression, name: string, accepted: readonly string[]): string {
  if (cost !== 'cost.hold' || before === null) return 'Limit: no new ones';
  const beforeUs = 1000 * heldMs(before);
  const limit = Math.max(...[cost, name].map((one) => limitOf(one, callCosts[cost], beforeUs, accepted)));
  return excessText(beforeUs, 1000 * heldMs(hold), limit, 'us');
}

export function regressionChange(regression: Regression, { candidate, accepted }: CallsAgainstDocument): MetricChange {
  const { cost, call, hold, before, excuse } = regression;
  const { name, figure } = acceptTarget(regression, candidate);
  return {
    ...plainRow(cost, call, before, hold, hold),
    ...describe(regression),
    name,
    mark: excuse ?? 'worse',
    excess: excessOf(regression, name, accepted),
    accept: acceptValue(name, callCosts[cost], figure),
    source: sourceOfRegression(regression),
  };
}

/** A hold in both versions. Null in the version that lacks it. */
interface HoldPair {
  readonly call: string;
  readonly before: Hold | null;
  readonly now: Hold | null;
  /** The version whose name the rows show. */
  readonly named: Hold;
}

function pairsOf(now: CallCosts, baseline: CallsAgainstDocument['baseline']): readonly HoldPair[] {
  const call = now.name;
  const old = baseline?.find(({ name }) => name === call);
  const kept = now.holds.map((hold) => ({
    call,
    before: old ? counterpartOf(hold, old, now) : null,
    now: hold,
    named: hold,
  }));
  const gone = (old?.holds ?? []).filter((one) => kept.every(({ before }) => before !== one));
  return [...kept, ...gone.map((hold) => ({ call, before: hold, now: null, named: hold }))];
}

/** Returns the costs that apply to a hold. The duration of a transaction never fails a comparison. */
function checkedCosts({ before, now, named }: HoldPair): readonly Cost[] {
  const holds = [before, now].filter((hold) => hold !== null);
  const costs: Cost[] = named.kind === 'lock' ? ['cost.hold'] : [];
  if (holds.some((hold) => effectsIn(hold) > 0)) costs.push('cost.heldEffects');
  if (holds.some(({ blocks }) => blocks.length > 0)) costs.push('cost.sharedLocks');
  return costs;
}

export function callGroups(document: CallsAgainstDocument): readonly ChangeGroup[] {
  const { baseline, candidate, regressions } = document;
  const pairs = candidate.flatMap((call) => pairsOf(call, baseline));
  // An improvement is a regression from the new version to the old one, so its `before` is the new hold.
  const improvements = regressionsOf(candidate, baseline ?? []);
  const rowOf = ({ call, before, now, named }: HoldPair, cost: Cost): ChangeRow => {
    const isOfRow = (one: Regression): boolean => one.cost === cost && one.call === call;
    const regression = regressions.find((one) => isOfRow(one) && one.hold.name === now?.name);
    if (regression !== undefined) return regressionChange(regression, document);
    const isBetter = improvements.some((one) => isOfRow(one) && one.hold.name === before?.name);
    return { ...plainRow(cost, call, before, now, named), mark: isBetter ? 'better' : 'same' };
  };
  const totals = candidate.flatMap(({ name, roundTrips, connections }): ChangeRow[] => {
    const old = baseline?.find((one) => one.name === name);
    const transactions = pairs.filter(({ call, named }) => call === name && named.kind === 'transaction');
    const [label, before] = [`${name}: PostgreSQL connections`, `${old?.connections ?? '-'}`];
    return [
      { label: `${name}: round trips`, before: `${old?.roundTrips ?? '-'}`, now: `${roundTrips}`, mark: 'same' },
      ...(connections === null ? [] : [{ label, before, now: `${connections}`, mark: 'same' } as const]),
      ...transactions.map(({ before, now, named }) => plainRow('cost.hold', name, before, now, named)),
    ];
  });
  const hasOldCall = candidate.some(({ name }) => baseline?.some((one) => one.name === name));
  return [
    {
      heading: `Simulated, at ${roundTripMs} ms per round trip`,
      rows: pairs.flatMap((pair) => checkedCosts(pair).map((cost) => rowOf(pair, cost))),
      ...(!hasOldCall && { result: { text: 'not compared' } }),
    },
    { heading: 'For information', rows: totals, result: notChecked },
  ];
}
