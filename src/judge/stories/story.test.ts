import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { firstGuess } from './facts.js';
import { faultKinds } from './faults.js';
import { plotsFor, randomStory } from './plots.js';
import { parseStory, storyText } from './story.js';

const kinds = Object.keys(faultKinds);
const facts = firstGuess({ servers: 5, mayBeDown: 2, canExtend: true, runsJobs: true });

it('reads each story that it has printed', () => {
  const random = seededRandom(1);
  const stories = [
    ...plotsFor(facts).map(({ story }) => story),
    ...Array.from({ length: 300 }, () => randomStory(facts, kinds, random)),
  ];
  for (const story of stories) expect(parseStory(storyText(story), kinds)).toEqual(story);
});

it('reads a story that users have stored', () => {
  expect(parseStory('ttl=2000,seed=3,p1@0+400:fails, p2@100+50:lock2:dies,p3@rival,pause@p1.2+1250', kinds)).toEqual({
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
])('refuses the story %s', (text, message) => expect(() => parseStory(text, kinds)).toThrow(message));
