import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { callFaults, appTestCaseText, narrowName, parseAppTestCase } from './test-case.js';

it('a test case about calls survives its text, whatever the calls are named', () => {
  const random = seededRandom(1);
  const upTo = (most: number): number => Math.floor(random() * (most + 1));
  const letters = Array.from("ax2:,@.%' ü😀-_");
  const callOf = (): { name: string; id: number } => ({
    name: Array.from({ length: 1 + upTo(5) }, () => letters[upTo(letters.length - 1)]).join(''),
    id: 1 + upTo(1),
  });
  for (let round = 0; round < 300; round += 1) {
    const testCase = {
      calls: [callOf(), callOf()],
      isOneProcess: random() < 0.5,
      switches: Array.from({ length: upTo(3) }, () => ({ caller: upTo(1), step: upTo(200) })),
      fault: random() < 0.5 ? null : { kind: callFaults[upTo(2)]!, step: upTo(9) },
    };
    expect(parseAppTestCase(appTestCaseText(testCase))).toEqual(testCase);
  }
});

it.each([
  ['pay:1', 'needs two calls'],
  ['pay:1,pay:3', '"pay:3" is not a call'],
  ['pay:1x401', 'at most 400'],
  ['pay:1,pay:1,ship:1', 'two calls, or one burst'],
  ['pay:1,pay:1,together,switch@A.1', 'has no switch'],
  ['pay:1,pay:1,retry', 'has one switch'],
])('the test case %s is refused', (text, why) => expect(() => parseAppTestCase(text)).toThrow(why));

it.each([
  ['ship:1,pay:1', 'race:pay+ship@one-id'],
  ['pay:1, pay:2.', 'race:pay@two-ids'],
  ['a%20b:1x25', 'race:a%20b@one-id'],
])('the test case %s is accepted by %s', (text, name) => expect(narrowName('race', parseAppTestCase(text))).toBe(name));

it('writes a test case of ticks alone without calls', () => {
  const testCase = parseAppTestCase('tick@2,switch@A.1');
  expect([appTestCaseText(testCase), narrowName('race', testCase)]).toEqual(['tick@2,switch@A.1', 'race']);
});
