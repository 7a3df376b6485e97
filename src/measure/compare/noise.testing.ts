import { expect } from 'vitest';
import type { CompareDocument } from './document.js';

/**
 * Returns why other programs on the machine made a comparison invalid, or null if it is valid. Fails the test if it is
 * invalid for any other reason.
 */
export function whyDisturbed({ verdict, invalid, noise, exitCode }: CompareDocument): string | null {
  if (verdict !== 'invalid') return null;
  const isNoise = (why: string): boolean =>
    noise.tooNoisy.includes(why) || why.startsWith('the measurements vary so much');
  expect([exitCode, invalid.filter((why) => !isNoise(why))]).toEqual([6, []]);
  expect(invalid).not.toEqual([]);
  return invalid.join('; ');
}
