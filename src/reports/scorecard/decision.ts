/** Says which lock to ship, what happens when its server dies, and what it cannot protect. */
import { withFullStop } from '../../base/command-line.js';
import { formatFigure } from '../../base/units.js';
import { countOf, inWords, plural } from '../../base/words.js';
import type { ThresholdResult } from '../../contract/index.js';
import type { BenchmarkResult } from '../../scorecard/benchmark.js';
import { choose } from '../../scorecard/choice.js';
import { deathCellOf } from '../../scorecard/events.js';
import { serversOf, type ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { sentence } from '../shared/evidence.js';
import { limitsText } from '../shared/text.js';
import { deathCell } from './decision-table.js';

export const limitsOf = ({ benchmark }: Scorecard): string | null =>
  benchmark?.thresholds.length ? limitsText(benchmark.thresholds.length) : null;

function missText({ text, observed, unit, why, isUnconfirmed }: ThresholdResult): string {
  return observed === null || isUnconfirmed
    ? `${text}, because ${why}`
    : `${text} (measured ${formatFigure(observed, unit)})`;
}

export const whyInconclusive = ({ why = '' }: BenchmarkResult): string =>
  (typeof why === 'string' ? why : sentence(why)).replace(/\.$/, '');

/** Returns the headline about a user's lock under the load, without a full stop. Null if the load decides nothing. */
export function ownLoadText({ strategy, benchmark }: ScorecardRow, card: Scorecard): string | null {
  if (benchmark === undefined || benchmark.outcome === 'measured') return null;
  const missed = benchmark.figures?.thresholds.filter(({ ok }) => !ok) ?? [];
  return {
    meets: `${strategy} meets ${limitsOf(card)}`,
    misses: `${strategy} misses your ${plural(missed.length, 'limit')} ${inWords(missed.map(missText))}`,
    unsafe: `${strategy} was unsafe under your load, without any fault`,
    inconclusive: `${strategy} has no valid result under your load: ${whyInconclusive(benchmark)}`,
  }[benchmark.outcome];
}

const serversText = (row: ScorecardRow): string =>
  serversOf(row) === 1 ? 'one server' : countOf(serversOf(row), 'server');

function shipText(row: ScorecardRow, limits: string | null): string {
  const { strategy, lockTest } = row;
  const isDown = serversOf(row) === 1 || deathCellOf(row)?.outcome === 'no lock';
  const fate = isDown ? `, but stops if ${serversOf(row) === 1 ? 'its' : 'a'} server dies` : '';
  if (lockTest !== undefined)
    return `You can keep ${strategy}: it is no less safe than the simplest Redis lock${fate}.`;
  if (limits !== null) return `Use ${strategy}: it meets ${limits} on ${serversText(row)}${fate}.`;
  return `Against duplicate jobs, use ${strategy}: it is the simplest suitable one of these locks${fate}.`;
}

function survivalText(survivor: ScorecardRow | undefined, limits: string | null): string {
  if (survivor === undefined)
    return `Surviving that takes several servers, and this run found no such lock${limits === null ? '' : ` that meets ${limits}`}.`;
  return `To survive that, use ${survivor.strategy}, on ${serversText(survivor)} (${deathCell(survivor).text}).`;
}

function stallText(
  shipped: ScorecardRow | undefined,
  fenced: readonly ScorecardRow[],
  rows: readonly ScorecardRow[],
): string {
  const stall = 'data from a holder that stalls';
  if (shipped !== undefined && fenced.includes(shipped))
    return `${shipped.strategy} protects ${stall} only if your storage checks its fencing tokens.`;
  const subject = rows.some(({ hasTokens }) => hasTokens) ? 'No lock by itself' : 'None of these locks';
  const source = fenced.length === 0 ? '' : `, as from ${fenced[0].strategy}`;
  return `${subject} protects ${stall}. That needs a transaction, or a fencing token that your storage checks${source}.`;
}

export function decisionTexts(card: Scorecard): readonly string[] {
  const { kept, simplest, survivors, fenced } = choose(card.rows);
  const [shipped, limits] = [kept ?? simplest, limitsOf(card)];
  const stall = stallText(shipped, fenced, card.rows);
  if (shipped === undefined)
    return [
      withFullStop(limits === null ? 'None of these locks can be recommended' : `No suitable lock meets ${limits}`),
      stall,
    ];
  const isDown = serversOf(shipped) === 1 || deathCellOf(shipped)?.outcome === 'no lock';
  return [shipText(shipped, limits), ...(isDown ? [survivalText(survivors.at(0), limits)] : []), stall];
}
