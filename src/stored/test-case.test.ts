import { expect, it } from 'vitest';
import { planSimulation } from '../cli/simulate-options.js';
import { currentTestCase } from './test-case.js';

it('renames the faults of a stored test case, and nothing else', () => {
  expect(currentTestCase('p1@0+9:dies,die@p1.2 pause@p2.1+50,lost-answer@p1.3,lost-scripts@p1.4')).toBe(
    'p1@0+9:dies,crash-holder@p1.2 pause-holder@p2.1+50,cut-replies@p1.3,script-flush@p1.4',
  );
  const current = 'ttl=1000,p1@0+1250,p2@rival,short-pause@p1.3+150,pause-holder@p1.2+1250';
  expect(currentTestCase(current)).toBe(current);
});

it('--story replays a stored test case', async () => {
  const { story } = await planSimulation('single', { story: 'p1@0+400,p2@rival,die@p1.2' });
  expect(story?.faults).toMatchObject([{ kind: 'crash-holder', process: 1, step: 2 }]);
});
