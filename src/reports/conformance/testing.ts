import type { CaseResult, ConformDocument, LockResult } from '../../verify/conform/results.js';

export const nasty = 'two <were> "inside" & \u0000 ]]> 100 %, a: b\nat once';

function one(name: string, part: Partial<CaseResult> = {}): CaseResult {
  const plain = {
    case: name,
    behaviour: 'It behaves.',
    source: 'based on ours',
    fails: false,
    evidence: '',
    durationMs: 1500,
  };
  return { ...plain, verdict: 'pass', missingClaims: [], ...part };
}

function lockUnderTest(client: 'ioredis' | 'node-redis', cases: CaseResult[]): LockResult {
  return {
    strategy: 'redlock@quorum=all',
    options: {},
    backend: 'redis',
    client,
    topology: { kind: 'quorum', nodes: 5, replicas: 0 },
    claims: { exclusion: true, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    cases,
  };
}

export const document: ConformDocument = {
  schemaVersion: 1,
  partial: false,
  exitCode: 5,
  command: 'npx lockbench conform --x',
  versions: { node: '20.1.2' },
  results: [
    lockUnderTest('ioredis', [
      one('kept'),
      one('broken', { verdict: 'fail', fails: true, evidence: nasty }),
      one('not-promised', { verdict: 'not-claimed', fails: true, evidence: 'gone', missingClaims: ['ownerRelease'] }),
      one('not-here', { verdict: 'not-applicable', evidence: 'it uses no server' }),
      one('not-tried', { verdict: 'error', evidence: 'the server did not start' }),
    ]),
    lockUnderTest('node-redis', [one('kept')]),
  ],
};
