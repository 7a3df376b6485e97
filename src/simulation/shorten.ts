/** Looks for a shorter story with the same mistake, because a long one is hard to understand. */
import type { Story } from '../contract/index.js';
import type { StoryPlayer, StoryRequest } from './player.js';

const variants = 20;
/** The shortest story is chosen from this number of stories with the same mistake. */
const choices = 5;

/** All shapes that are tried, the simplest one first. Their number is fixed, so the result is always the same. */
const simplerShapes = [1, 2].flatMap((jobs) =>
  ['AB', 'AC', 'ABC'].map((clients) => ({ clients, jobs, firstCommands: 2 * jobs })),
);

/**
 * Returns the shortest story with the mistake of the given one. If it has no mistake, but a write that the storage refused,
 * returns the shortest story with such a write. Null if it has neither.
 */
export async function shorten(player: StoryPlayer, number: number): Promise<StoryRequest | null> {
  const { mistake, refusedWrites } = await player.play({ number }, false);
  if (mistake === null && refusedWrites === undefined) return null;
  const isSame = (story: Story): boolean =>
    story.mistake === mistake && (mistake !== null || story.refusedWrites !== undefined);
  for (const shape of simplerShapes) {
    const found: { readonly request: StoryRequest; readonly steps: number }[] = [];
    for (let variant = 1; variant <= variants && found.length < choices; variant += 1) {
      const request = { number, shape: { ...shape, variant } };
      // A story without its events is much faster.
      if (!isSame(await player.play(request, false))) continue;
      const story = await player.play(request, true);
      if (isSame(story)) found.push({ request, steps: story.events.length });
    }
    if (found.length > 0) return found.toSorted((a, b) => a.steps - b.steps)[0]!.request;
  }
  return { number };
}
