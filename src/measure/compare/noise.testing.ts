import { expect } from 'vitest';
import type { CompareDocument } from './document.js';

/**
 * Returns null for a valid comparison. If machine noise made it invalid, returns the reasons. Any other reason fails
 * the test.
 */
export function whyDisturbed({ verdict, invalid, noise, exitCode }: CompareDocument): string | null {
  if (verdict !== 'invalid') return null;
  const isNoise = (why: string): boolean =>
    noise.tooNoisy.includes(why) || /^the (measurements vary so much|machine stalled so often)/.test(why);
  expect([exitCode, invalid.filter((why) => !isNoise(why))]).toEqual([6, []]);
  expect(invalid).not.toEqual([]);
  return invalid.join('; ');
}
