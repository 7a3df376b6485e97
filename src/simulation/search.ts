/** Plays stories for a given time on all cores of the machine. */
import { availableParallelism } from 'node:os';
import { after, nowMs } from '../base/clock.js';
import { isBreak, type Simulation } from '../contract/index.js';
import { simulate, type SimulationRequest } from './simulate.js';

export interface SearchRequest extends Omit<SimulationRequest, 'onProgress'> {
  readonly forMs: number;
  onProgress(played: number, leftMs: number): void;
}

export async function searchFor({ forMs, onProgress, ...request }: SearchRequest): Promise<Simulation> {
  const { supply } = request;
  let untilMs = Infinity;
  let stopTimer = (): void => {};
  const played = Array.from({ length: availableParallelism() }, () => 0);
  const search = async (core: number): Promise<Simulation> => {
    const simulation = await simulate({
      ...request,
      onProgress(count) {
        // The time begins with the first stories, because loading the lock can take longer than the search.
        if (untilMs === Infinity) {
          untilMs = nowMs() + forMs;
          stopTimer = after(forMs, () => supply.close());
        }
        played[core] = count;
        const sum = played.reduce((total, one) => total + one, 0);
        onProgress(sum, untilMs - nowMs());
      },
    });
    if (isBreak(simulation.found)) supply.close();
    return simulation;
  };
  try {
    const all = await Promise.all(played.map((_, core) => search(core)));
    const stories = all.reduce((sum, one) => sum + one.stories, 0);
    const found = all.flatMap((one) => one.found ?? []).toSorted((a, b) => a.number - b.number);
    return { ...all[0]!, stories, found: found.find(isBreak) ?? found[0] ?? null };
  } finally {
    stopTimer();
    supply.close();
  }
}
