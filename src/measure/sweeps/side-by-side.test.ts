import { expect, it } from 'vitest';
import { yieldTurn } from '../../base/clock.js';
import type { Plan } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import type { InLongRound } from '../run/run-options.js';
import { batchSize, runSideBySide, turnsFor, withoutSharedRounds } from './side-by-side.js';

const catalogue = await openCatalogue();
const planOf = (options: object = {}): Plan =>
  resolvePlan({ strategy: 'single', hold: '50ms', retry: 'full-jitter', ...options }, catalogue, 1);
const times = (count: number, options?: object): Plan[] => Array.from({ length: count }, () => planOf(options));

it.each([
  ['six light loads', times(6), 6],
  ['more locks than fit', times(7, { strategy: 'single,setnx' }), 6],
  ['more polling than fits', times(7, { strategy: 'single,setnx', retry: undefined }), 5],
  ['more load than fits', times(4, { rate: 1500, keys: 5000 }), 2],
  ['short jobs after long ones', [...times(2), planOf({ hold: '2ms' })], 2],
  ['short jobs', times(3, { hold: '2ms' }), 1],
  ['repeated runs', times(3, { repeat: 2 }), 1],
  ['runs that can stop early', times(3, { threshold: 'failed<1%', 'abort-on-fail': true }), 1],
])('measures the right number of runs together: %s', (_, plans, size) => {
  expect(batchSize(plans)).toBe(size);
});

it('estimates the time of a shared round only once', () => {
  const rounds = withoutSharedRounds(times(13, { keys: 1 })).map(({ measurements }) => measurements[0].generations);
  expect(rounds).toEqual([1, ...Array<number>(11).fill(0), 1]);
});

it('lets runs with an uncontended phase prepare one at a time', () => {
  expect(turnsFor(times(2))).toBe(1);
});

async function eventsOf(failsAt: string | null): Promise<string> {
  const events: string[] = [];
  const step = async (name: string): Promise<void> => {
    events.push(`<${name}`);
    await yieldTurn();
    events.push(`${name}>`);
    if (name === failsAt) throw new Error(name);
  };
  const benchmark = (name: string) => async (inLongRound: InLongRound) => {
    await step(`start-${name}`);
    await inLongRound(async () => {
      await step(`round-${name}`);
      if (name === 'b') await step('drain-b');
    });
    await step(`end-${name}`);
  };
  await runSideBySide(['a', 'b'].map(benchmark), 1).catch((error: Error) => events.push(`threw ${error.message}`));
  return events.join(' ');
}

it('overlaps only the long rounds', async () => {
  expect(await eventsOf(null)).toMatch(
    /^<start-a start-a> <start-b start-b> <round-. <round-. .* drain-b> <end-(.) end-\1> <end-(.) end-\2>$/,
  );
});

it.each(['start-a', 'start-b', 'round-a'])('lets the other run finish if %s throws', async (name) => {
  expect(await eventsOf(name)).toMatch(new RegExp(`end-${name.endsWith('a') ? 'b' : 'a'}> threw ${name}$`));
});
