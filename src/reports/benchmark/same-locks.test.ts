import { expect, it } from 'vitest';
import type { RunResult, TopologyKind } from '../../contract/index.js';
import { scorecardWords } from './same-locks.js';
import { run, type RunChanges } from './testing.js';

const on = (kind: TopologyKind, name: string, changes: RunChanges = {}): RunResult =>
  run(name, { topology: { kind, nodes: 1, replicas: 0 }, ...changes });
const file = { file: './my@lock.mjs' };

it.each<[string, RunResult]>([
  ['a', on('single', 'a')],
  ['redlock', on('quorum', 'redlock')],
  ['a@topology=replicated', on('replicated', 'a')],
  ['a@topology=sentinel', on('sentinel', 'a (1a2b3c4, 2026-01-31)')],
  ['a@x=1,topology=redis-cluster', on('redis-cluster', 'a@x=1')],
  ['a@topology=sentinel', on('sentinel', 'a@topology=sentinel')],
  ['failover-sentinel', on('sentinel', 'failover-sentinel')],
  ["'a (old)@x=1'", on('single', 'a (old)@x=1')],
  ['./my@lock.mjs', on('single', 'own', file)],
  ['./my@lock.mjs@topology=quorum', on('quorum', 'own', file)],
  ['./my@lock.mjs@topology=sentinel', on('sentinel', 'failover', file)],
  ["'exec:python lock.py'", on('sentinel', 'own', { file: 'exec:python lock.py' })],
])('selects the lock and its servers with --strategy %s', (name, lock) => {
  expect(scorecardWords([lock])).toBe(`--strategy ${name}`);
});

it("passes on the variables of the user's lock", () => {
  const own = on('single', 'own', { ...file, env: ['REDIS_URL'], envValues: { RETRY_MS: '20' } });
  expect(scorecardWords([on('single', 'a'), own])).toBe('--strategy a,./my@lock.mjs --env REDIS_URL --env RETRY_MS=20');
});
