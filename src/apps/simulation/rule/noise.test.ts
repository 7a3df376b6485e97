import { describe, expect, it } from 'vitest';
import type { Run } from '../record.js';
import { differenceOf, sizeOf } from './difference.js';
import { Noise, onlyTexts } from './noise.js';
import { runOf, startMs } from './written.testing.js';

describe('noise', () => {
  const logged = (id: number, parent: number, token: string): Run =>
    runOf({
      log: [
        { id, text: 'one' },
        { id: id + 1, text: 'two' },
        { id: id + 2, parent, token },
      ],
      answers: [1, 1],
    });

  it('hides a random column, but not a row that points to another new row', () => {
    const noise = new Noise([]);
    expect(noise.learn(logged(10, 10, 'a'), logged(20, 20, 'b'))).toBeNull();
    const fieldsOf = (run: Run): unknown => noise.outcomeOf(run).items.map(({ fields }) => fields);
    expect(fieldsOf(logged(30, 30, 'c'))).toEqual(fieldsOf(logged(10, 10, 'a')));
    expect(fieldsOf(logged(30, 31, 'c'))).not.toEqual(fieldsOf(logged(10, 10, 'a')));
    expect(noise.notCompared).toEqual(['log.token']);
  });

  it('never learns that a row may be missing', () => {
    expect(new Noise([]).learn(logged(10, 10, 'a'), runOf({ answers: [1, 1] }))).toBe('the rows of log');
  });
});

describe('a value in two test cases that start 5 s apart, and take 100 ms', () => {
  const date = (ms: number): string => new Date(startMs + ms).toISOString();
  const runWith = (value: unknown, laterMs: number): Run => ({
    ...runOf({ log: [{ value }], answers: [1, 1] }),
    clock: [startMs + laterMs, startMs + laterMs + 100],
  });
  const isSame = (one: unknown, other: unknown, noise = new Noise([])): boolean =>
    sizeOf(differenceOf(noise.outcomeOf(runWith(one, 0)).items, noise.outcomeOf(runWith(other, 5000)).items)) === 0;

  it.each([
    ['the present time', date(10), date(5090), true],
    ['an hour later', date(3_600_010), date(3_605_090), true],
    ['a fixed date', date(-1e9), date(-1e9), true],
    ['half a second more', date(3_600_010), date(3_605_510), false],
    ['the present time in seconds', startMs / 1000, startMs / 1000 + 5, true],
    ['a counter of the size of a time', startMs / 1000 + 9000, startMs / 1000 + 9005, false],
  ])('is compared if it is %s', (_, one, other, expected) => expect(isSame(one, other)).toBe(expected));

  it('counts as a time if it has moved with the clock', () => {
    const [noise, end] = [new Noise([]), startMs + 60_010];
    noise.learn(runWith(end, 0), runWith(end + 5000, 5000));
    expect([isSame(end, end + 5020, noise), isSame(end, end + 65_000, noise), noise.notCompared]).toEqual([
      true,
      false,
      [],
    ]);
  });

  it.each([
    ['ab', 'cd', true],
    [3, 4, false],
  ])('is hidden after another seed only if it is a text: %j', (one, other, isHidden) => {
    const noise = new Noise([]);
    noise.learn(runWith(one, 0), runWith(other, 0), onlyTexts);
    expect(isSame(one, other, noise)).toBe(isHidden);
  });
});
