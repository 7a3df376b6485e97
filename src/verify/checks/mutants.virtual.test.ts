/** Tests the checks with broken locks in virtual time. A check must detect each of them, and the correct lock must pass. */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { eachCase } from '../../base/cases.testing.js';
import { conditionSets } from '../virtual-time/conditions.testing.js';
import { inVirtualTime } from '../virtual-time/virtual-bench.testing.js';

interface Case {
  readonly mutant: string;
  readonly check: string;
  readonly conditions: keyof typeof conditionSets;
  /** The correct lock. */
  readonly sound: string;
}

const seeds = 20;
const soundSeeds = 1;
/** No check evaluates the order of waiting contenders, so only the conformance tests detect this broken lock. */
const outOfOrder = 'last-come-first';

const cases: readonly Case[] = [
  { mutant: 'release-without-owner', check: 'mutual-exclusion', conditions: 'pauses', sound: 'redlock' },
  { mutant: 'quorum-off-by-one', check: 'mutual-exclusion', conditions: 'calm', sound: 'redlock' },
  { mutant: 'quorum-off-by-one', check: 'lost-updates', conditions: 'evenSplit', sound: 'redlock' },
  { mutant: 'clock-not-reread', check: 'granted-in-time', conditions: 'pausedAfterCommand', sound: 'redlock' },
  { mutant: 'validity-from-answer', check: 'mutual-exclusion', conditions: 'slowNetwork', sound: 'redlock' },
  { mutant: 'drift-ignored', check: 'mutual-exclusion', conditions: 'fastClocks', sound: 'redlock' },
  { mutant: 'no-release-after-failure', check: 'keys-left', conditions: 'evenSplit', sound: 'redlock' },
  { mutant: 'release-where-ok', check: 'keys-left', conditions: 'lostAnswers', sound: 'redlock' },
  { mutant: 'token-reused', check: 'deadlock-freedom', conditions: 'splitVotes', sound: 'redlock' },
  { mutant: 'split-vote-hangs', check: 'settles', conditions: 'evenSplit', sound: 'redlock' },
  { mutant: 'token-not-written-back', check: 'fencing-order', conditions: 'calm', sound: 'redlock-fenced' },
  { mutant: 'no-expiry', check: 'deadlock-freedom', conditions: 'deadWorker', sound: 'single' },
  { mutant: 'extend-without-owner', check: 'mutual-exclusion', conditions: 'extendedUnderFaults', sound: 'single' },
  { mutant: 'validity-from-message', check: 'mutual-exclusion', conditions: 'slowNetwork', sound: 'single-fair' },
  { mutant: 'worker-local', check: 'mutual-exclusion', conditions: 'calm', sound: 'single' },
  { mutant: 'worker-local', check: 'lost-updates', conditions: 'sharedSession', sound: 'single' },
];

const fileOf = (mutant: string): string =>
  fileURLToPath(new URL(`../../../test-data/mutants/${mutant}.js`, import.meta.url));

inVirtualTime('a broken lock', (bench) => {
  eachCase(
    cases.map((one) => [one.mutant, one.check, one.conditions, one.sound] as const),
    '%s is detected by %s: %s',
    async (mutant, check, conditions, sound) => {
      const found = await bench().sweep(fileOf(mutant), conditionSets[conditions], seeds, check);
      expect([...found.keys()]).toContain(check);
      expect(await bench().sweep(sound, conditionSets[conditions], soundSeeds)).toEqual(new Map());
    },
  );

  it('worker-local is correct if there is only one worker', async () => {
    const { sharedSession } = conditionSets;
    const alone = { ...sharedSession, options: { ...sharedSession.options, workers: '1' } };
    expect(await bench().sweep(fileOf('worker-local'), alone, soundSeeds)).toEqual(new Map());
  });
});

it('every broken lock is tested', () => {
  const files = readdirSync(new URL('../../../test-data/mutants/', import.meta.url)).filter((file) =>
    /^[\w-]+\.js$/.test(file),
  );
  expect(new Set([...cases.map(({ mutant }) => mutant), outOfOrder].map((mutant) => `${mutant}.js`))).toEqual(
    new Set(files),
  );
});
