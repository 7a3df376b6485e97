import { expect, it } from 'vitest';
import { rankOf } from './forks.js';
import { areInConflict } from './gates/gate.js';
import type { Run, Step } from './record.js';
import { writeAfterRefusal } from './retry.js';

/** In "Arx Bwy!", A reads x, and B tries in vain to write y. */
const stepsOf = (text: string): readonly Step[] =>
  text.split(' ').map(
    ([caller, verb, target, failed]) =>
      ({
        caller: Number(caller === 'B'),
        access: { verb, target, reads: [target], writes: verb === 'w' ? [target] : [] },
        result: { isEmpty: failed === '!' },
      }) as unknown as Step,
  );

it.each([
  ['Arx Brx', false],
  ['Arx Bwx', true],
  ['Awx Bwy', false],
  ['Ar* Bwy', true],
  ['Aw* Bry', true],
])('the conflict of %s is %s, in both directions', (text, isConflict) => {
  const [one, other] = stepsOf(text).map(({ access }) => access);
  expect([areInConflict(one!, other!), areInConflict(other!, one!)]).toEqual([isConflict, isConflict]);
});

it.each([
  ['between a read and its write', 'Arx Awx Brx Bwx', 1, false, 0],
  ['after a read that is written later', 'Arx Awy Awx Bwx Bwy', 1, false, 1],
  ['between two writes', 'Awx Awy Bwx Bwy', 1, false, 2],
  ['before the first step', 'Arx Awx Brx Bwx', 0, false, null],
  ['after a step that the other call cannot see', 'Arx Arz Awx Brx Bwx', 2, false, null],
  ['without shared data', 'Arx Awx Bry Bwy', 1, false, null],
  ['without shared data, but with shared memory', 'Arx Awx Bry Bwy', 1, true, 4],
])('ranks a switch %s', (_, text, at, isOneProcess, rank) => {
  const steps = stepsOf(text);
  expect(rankOf({ steps } as Run, { caller: 0, step: at, at, isSleeping: false }, steps, isOneProcess)).toBe(rank);
});

it.each([
  ['Awx Bwx! Bwx', 2],
  ['Awx Bwx! Bwy', -1],
  ['Awx! Awx Bwx', -1],
])('finds the write of a refused call in %s', (text, at) => {
  const steps = stepsOf(text);
  expect(writeAfterRefusal(steps)).toBe(steps[at]);
});
