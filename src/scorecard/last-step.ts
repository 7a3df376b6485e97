/** The last step of a scorecard with a load: each lock that it would recommend must carry that load in a real run. */
import type { Observer } from '../base/observer.js';
import { choose, mostNamed, withCode } from './choice.js';
import { confirm, tune, usualSettings, type LoadOptions, type Tuning } from './load.js';
import type { ScorecardRow } from './row.js';

/** A lock that fails is no longer a choice, so the next one is tested. */
export async function confirmChoice(
  tested: readonly ScorecardRow[],
  options: LoadOptions,
  observer: Observer,
): Promise<{ readonly rows: readonly ScorecardRow[]; readonly tuning: Tuning | null }> {
  let rows = tested;
  const tunings = new Map<string, Tuning | null>();
  for (;;) {
    const { simplest, fenced } = choose(rows);
    const tuning = tunings.get(simplest?.strategy ?? '') ?? null;
    // Skips the user's own lock, which has a `lockTest`, because lockbench cannot change its retry delay.
    const next = [simplest, withCode(fenced.slice(0, mostNamed))].find(
      (row) => row !== undefined && row.lockTest === undefined && row.confirmation === undefined,
    );
    if (next === undefined || options.signal.aborted) return { rows, tuning };
    const { strategy } = next;
    observer.phase(`choosing settings for ${strategy}, and testing them with your load`);
    const own = next === simplest ? await tune(strategy, options) : null;
    tunings.set(strategy, own);
    const confirmation = own?.inRealTime ?? (await confirm(strategy, options, tuning ?? usualSettings(options.load)));
    rows = rows.map((row) => (row === next ? { ...row, confirmation } : row));
  }
}
