/** Turns the report of one run into that of a point of its sweep. */
import type { Settings } from '../../contract/index.js';
import { settingsText } from '../../measure/sweeps/runs.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { assessSettings, isTuning } from '../../measure/sweeps/tuning.js';
import type { Page } from '../shared/page.js';
import { resultsOf } from './measured.js';

/** A run passes if it stays within its limits, but a tuning also asks for a margin. */
function isTooClose(sweep: Sweep, settings: Settings): boolean {
  const locks = resultsOf(sweep).at(0)?.result.runs ?? [];
  const faults = locks.flatMap((lock) => lock.faults);
  const own = assessSettings(sweep.runs).find((one) => one.settings === settings);
  return isTuning(sweep.options, locks, faults) && own?.outcome === 'too close';
}

export function pointPage(page: Page, sweep: Sweep, settings: Settings): Page {
  const { verdict } = page;
  if (verdict.kind !== 'load-test') return { ...page, isOfSweep: true };
  const overview = { ...verdict.overview, title: `${verdict.overview.title}, at ${settingsText(settings)}` };
  if (!isTooClose(sweep, settings)) return { ...page, isOfSweep: true, verdict: { ...verdict, overview } };
  const text = `Too close to its limits to say that this setting meets them. ${overview.status.text}`;
  const status = { ...overview.status, verdict: 'INCONCLUSIVE', text } as const;
  return { ...page, isOfSweep: true, verdict: { ...verdict, outcome: 'undecided', overview: { ...overview, status } } };
}
