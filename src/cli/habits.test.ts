import { expect, it } from 'vitest';
import type { LockbenchError, Plan } from '../contract/index.js';
import { createPlan } from './make-plan.js';
import { parseArguments } from './parse.js';

const planOf = async (line: string): Promise<Plan> =>
  (await createPlan(await parseArguments(line.split(' '), ['run']))).plan;

it.each([
  ['-d 3s --threads=3 -c12', { durationMs: 3000, workers: 3, contenders: 4 }],
  ['setnx', { strategies: [{ name: 'setnx' }] }],
  ['-c 7 -n 500 --json', { workers: 1, contenders: 7, operations: 500 }],
  [
    '--strategy master-replica,single-instance,SETNX',
    { strategies: ['failover', 'single', 'setnx'].map((name) => ({ name })) },
  ],
])('accepts %s', async (line, plan) => expect(await planOf(line)).toMatchObject(plan));

it.each([
  ['-c 8 --contenders 2', 'only one of these'],
  ['-c 50 --threads 4', '--clients 52'],
  ['--url redis://127.0.0.1:1', '--redis redis://127.0.0.1:1'],
  ['--url redis://:secret@127.0.0.1:1', '--redis ADDRESS'],
  ['redis://127.0.0.1:1', '--redis redis://127.0.0.1:1'],
  ['--host 127.0.0.1 --port 1', '--redis 127.0.0.1:1'],
  ['-z 1s', '--duration 1s'],
  ['--test-time 1', '--duration 1s'],
  ['--vus 10', '--clients 10'],
  ['--rps 100', '--rate 100'],
  ['--runs 3', '--repeat 3'],
  ['--iterations 500', '--operations 500'],
  ['--export-json a.json', '--report a.json'],
  ['--reporter junit', '--format junit'],
  ['--percentiles 50,99', '--format hgrm'],
  ['--threshold p(99)<50', 'wait.p99<50ms'],
  ['--strategy failover-sentinel --redis 127.0.0.1:1/3', 'only database 0'],
])('answers %s with %s', async (line, text) => {
  expect(await planOf(line).catch(({ message, hint }: LockbenchError) => message + hint)).toContain(text);
});
