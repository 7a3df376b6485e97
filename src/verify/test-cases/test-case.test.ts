import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { firstGuess } from './facts.js';
import { faultKinds } from './faults.js';
import { baseCasesFor, randomTestCase } from './base-cases.js';
import { parseTestCase, testCaseText } from './test-case.js';

const kinds = Object.keys(faultKinds);
const facts = firstGuess({ servers: 5, mayBeDown: 2, canExtend: true, runsJobs: true });

it('reads each test case that it has printed', () => {
  const random = seededRandom(1);
  const testCases = [
    ...baseCasesFor(facts).map(({ testCase }) => testCase),
    ...Array.from({ length: 300 }, () => randomTestCase(facts, kinds, random)),
  ];
  for (const testCase of testCases) expect(parseTestCase(testCaseText(testCase), kinds)).toEqual(testCase);
});

it('reads a test case that users have stored', () => {
  expect(
    parseTestCase('ttl=2000,seed=3,p1@0+400:fails, p2@100+50:lock2:dies,p3@rival,pause-holder@p1.2+1250', kinds),
  ).toEqual({
    ttlMs: 2000,
    seed: 3,
    clients: [
      { process: 1, atMs: 0, jobMs: 400, end: 'fails' },
      { process: 2, atMs: 100, jobMs: 50, lock: 1, end: 'dies' },
    ],
    rivals: [3],
    faults: [{ kind: 'pause-holder', process: 1, step: 2, forMs: 1250 }],
  });
});

it.each([
  ['p1@0+400,pawse@p1.2', '"pawse@p1.2" is not a valid part'],
  ['ttl=1000', 'no client'],
  ['ttl=5,p1@0+400', 'at least 1000 ms'],
])('refuses the test case %s', (text, message) => expect(() => parseTestCase(text, kinds)).toThrow(message));
