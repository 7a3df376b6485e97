/** Turns the progress of a search into a line for the terminal. */
import { nowMs } from '../../base/clock.js';
import { formatCount } from '../../base/units.js';

export type SearchPhase = 'plots' | 'singles' | 'pairs' | 'random';

export interface SearchProgress {
  readonly phase: SearchPhase;
  /** The finished share of the phase, from 0 to 1. Null if its length is unknown. */
  readonly share: number | null;
  /** Number of finished test cases in all phases. */
  readonly finished: number;
}

const phaseTexts: Readonly<Record<SearchPhase, string>> = {
  plots: 'running the base cases',
  singles: 'injecting single faults',
  pairs: 'injecting pairs of faults',
  random: 'running random test cases',
};

/** @param leftMs The rest of the search's time limit. Infinity if it has none. */
export function progressText({ phase, share, finished }: SearchProgress, leftMs: number): string {
  const done = share === null ? '' : `, ${Math.floor(100 * Math.min(1, share))} % done`;
  const end = leftMs === Infinity ? done : `, ${Math.max(0, Math.round(leftMs / 1000))} s left`;
  return `${phaseTexts[phase]}${end}, ${formatCount(finished)} test cases in all`;
}

const everyMs = 5_000;

/** Returns a function that passes the progress to `show`, at most once every 5 s. */
export function progressShower(
  show: ((text: string) => void) | undefined,
  untilMs = Infinity,
): (progress: SearchProgress) => void {
  let shownMs = nowMs();
  return (progress) => {
    if (nowMs() < shownMs + everyMs) return;
    shownMs = nowMs();
    show?.(progressText(progress, untilMs - shownMs));
  };
}
