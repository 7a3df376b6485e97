import { expect, it } from 'vitest';
import type { Result } from '../contract/index.js';
import { runPage } from '../reports/benchmark/page.js';
import { result, run } from '../reports/benchmark/testing.js';
import { currentRound, type RoundFile } from './round.js';
import { currentResult, type StoredResult } from './run.js';

const oldFault = {
  name: 'cut',
  target: 'master 2, master 4',
  startedMs: 2001,
  effective: false,
  what: 'cut off master 2, master 4; no effect: nothing went over these links; not healed: it took too long',
  steps: [],
  unhealthy: [],
  lost: [],
  longestGap: null,
  round: 1,
};

function oldResult(): StoredResult {
  const { design: _, backend: __, ...rest } = run('redlock@quorum=all');
  const verdicts = [
    { check: 'assumptions', verdict: 'pass', claimed: true, violations: 0, upperBound: 3 / 1200, evidence: [] },
    { check: 'mutual-exclusion-cell', verdict: 'pass', claimed: true, violations: 0, upperBound: 1, evidence: [] },
    {
      check: 'mutual-exclusion',
      verdict: 'fail',
      claimed: true,
      violations: 1,
      upperBound: null,
      evidence: ['a', 'b'],
    },
  ];
  const old = { ...rest, engine: 'library', verdicts, faults: [oldFault] };
  return { ...result([]), schemaVersion: 1, runs: [old] } as unknown as StoredResult;
}

it('converts the verdicts and faults of a result of version 1', () => {
  const converted: Result = currentResult(oldResult(), 'run');
  expect(converted.runs[0]).toMatchObject({
    design: 'redlock',
    backend: 'redis',
    verdicts: [
      { samples: 1200 },
      { check: 'mutual-exclusion-recheck', samples: 3 },
      { samples: 0, evidence: [{ kind: 'text', text: 'a' }, { text: 'b' }] },
    ],
    faults: [
      {
        servers: ['master 2', 'master 4'],
        what: 'cut off master 2, master 4',
        whyNoEffect: 'nothing went over these links',
        whyNotHealed: 'it took too long',
      },
    ],
  });
  expect(runPage(converted).answer[0]).toContain('two clients held the lock at the same time');
});

it('converts the faults of a round of version 1, and does not change a current round', () => {
  const round = (fault: unknown) => ({ history: { faults: [fault] } }) as unknown as RoundFile;
  const converted = currentRound(round(oldFault));
  expect(converted.history.faults[0].servers).toEqual(['master 2', 'master 4']);
  expect(currentRound(converted)).toEqual(converted);
});
