/** Turns the progress of a search into a line for the terminal. */
import { nowMs } from '../../base/clock.js';
import { formatCount } from '../../base/units.js';

export type SearchPhase = 'plots' | 'singles' | 'pairs' | 'random';

export interface SearchProgress {
  readonly phase: SearchPhase | 'proof';
  /** The finished share of the phase, from 0 to 1. Null if its length is unknown. */
  readonly share: number | null;
  /** Number of finished test cases in all phases. */
  readonly finished: number;
}

const phaseTexts: Readonly<Record<SearchProgress['phase'], string>> = {
  plots: 'running the base cases',
  singles: 'injecting single faults',
  pairs: 'injecting pairs of faults',
  random: 'running random test cases',
  proof: 'repeating and shortening a test case that has failed',
};

/** @param leftMs The rest of the search's time limit. Infinity if it has none. */
export function progressText({ phase, share, finished }: SearchProgress, leftMs: number): string {
  const done = share === null ? '' : `, ${Math.floor(100 * Math.min(1, share))} % done`;
  const end = leftMs === Infinity ? done : `, ${Math.max(0, Math.round(leftMs / 1000))} s left`;
  return `${phaseTexts[phase]}${end}, ${formatCount(finished)} test cases in all`;
}

const everyMs = 5_000;

/** Returns a function that passes the progress to `show`, at most once every 5 s. A line does not outlive its phase. */
export function progressShower(
  show: ((text: string) => void) | undefined,
  untilMs = Infinity,
): (progress: SearchProgress) => void {
  let shownMs = nowMs();
  let shownPhase: SearchProgress['phase'] | null = null;
  return (progress) => {
    const isDue = nowMs() >= shownMs + everyMs;
    if (!isDue && (shownPhase ?? progress.phase) === progress.phase) return;
    // Only a line that was due is replaced early, so that short phases cannot flood the output.
    [shownMs, shownPhase] = [nowMs(), isDue ? progress.phase : null];
    show?.(progressText(progress, untilMs - shownMs));
  };
}
