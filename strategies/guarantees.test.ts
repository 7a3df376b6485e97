/** Tests what SETNX, the single server, failover and Redlock promise, and which options they have. */
import { describe, expect, it } from 'vitest';
import type { Topology } from '../src/contract/index.js';
import failover, { failoverGuarantees } from './failover.js';
import redlock, { type RedlockOptions } from './redlock.js';
import setnx from './setnx.js';
import single from './single.js';

const dayMs = 24 * 60 * 60 * 1000;
const ttl = { minMs: 1, maxMs: dayMs };
const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };

it('single tolerates no failure of its server', () => {
  expect(single.guarantees()).toEqual({ claims, ttl });
});

it('setnx promises neither an expiry nor a check of the owner', () => {
  expect(setnx.guarantees({ timeout: 1, maxExtensions: 0 }, { kind: 'single', nodes: 1, replicas: 0 })).toEqual({
    claims: { ...claims, expires: false, ownerRelease: false },
    ttl,
  });
});

describe('failover with two replicas', () => {
  const topology: Topology = { kind: 'replicated', nodes: 1, replicas: 2 };
  const waitingFor = (waitReplicas: string) => ({ timeout: 500, maxExtensions: 10, waitTimeout: 100, waitReplicas });

  it.each(['0', '1', '2', 'all'])('promises no more than a single server with waitReplicas=%s', (count) => {
    expect(failover.guarantees(waitingFor(count), topology)).toEqual({ claims, ttl });
  });

  it('cannot wait for three replicas', () => {
    expect(failover.guarantees(waitingFor('3'), topology)).toEqual({
      refused: 'waitReplicas=3 needs at least 3 replicas; add --replicas 3',
    });
  });

  it('lets a derived design replace a claim', () => {
    expect(failoverGuarantees(waitingFor('0'), topology, { toleratesDown: 1 })).toEqual({
      claims: { ...claims, toleratesDown: 1 },
      ttl,
    });
  });
});

describe('redlock', () => {
  const usual = { quorum: 'majority', fanout: 'parallel', nodeTimeout: 50, driftFactor: 0.01, maxExtensions: 10 };
  const guarantees = (nodes: number, changes: Partial<RedlockOptions>) =>
    redlock.guarantees({ ...usual, ...changes }, { kind: 'quorum', nodes, replicas: 0 });

  it.each([
    { nodes: 1, quorum: 'majority', exclusion: true, toleratesDown: 0, toleratesLoss: 0 },
    { nodes: 4, quorum: 'majority', exclusion: true, toleratesDown: 1, toleratesLoss: 1 },
    { nodes: 5, quorum: 'majority', exclusion: true, toleratesDown: 2, toleratesLoss: 0 },
    { nodes: 5, quorum: '4', exclusion: true, toleratesDown: 1, toleratesLoss: 2 },
    { nodes: 5, quorum: 'all', exclusion: true, toleratesDown: 0, toleratesLoss: 4 },
    { nodes: 4, quorum: '2', exclusion: false, toleratesDown: 2, toleratesLoss: 0 },
    { nodes: 5, quorum: '2', exclusion: false, toleratesDown: 3, toleratesLoss: 0 },
  ])('is safe while two quorums share a server with data ($quorum of $nodes)', ({ nodes, quorum, ...expected }) => {
    expect(guarantees(nodes, { quorum })).toHaveProperty('claims', { ...claims, ...expected });
  });

  it('refuses a quorum above the number of servers', () => {
    expect(guarantees(5, { quorum: '6' })).toEqual({ refused: 'quorum=6 needs at least 6 nodes; add --nodes 6' });
  });

  it.each([
    { nodeTimeout: 50, driftFactor: 0, minMs: 53 },
    { nodeTimeout: 20, driftFactor: 0.01, minMs: 24 },
    { nodeTimeout: 50, driftFactor: 0.5, minMs: 106 },
  ])(
    'needs a TTL of $minMs ms to have 1 ms left after a timeout and the reserve for drift',
    ({ minMs, ...changes }) => {
      expect(guarantees(5, changes)).toHaveProperty('ttl', { minMs, maxMs: dayMs });
    },
  );
});

describe('the declaration', () => {
  const timeoutOf = (defaultMs: number, roundTrips: number) => ({
    kind: 'duration',
    default: defaultMs,
    minMs: 1,
    maxMs: 60_000,
    roundTrips,
  });
  const timeout = timeoutOf(500, 4);
  const maxExtensions = { kind: 'integer', default: 10, min: 0, max: 1_000_000 };
  const release = { kind: 'choice', default: 'auto', choices: ['auto', 'native', 'script'] };
  const scripts = [{ name: 'compare-and-delete' }, { name: 'compare-and-expire' }];

  it.each([
    { design: setnx, name: 'setnx', topology: 'single', options: { timeout } },
    { design: single, name: 'single', topology: 'single', scripts, options: { timeout, maxExtensions, release } },
    {
      design: failover,
      name: 'failover',
      topology: 'replicated',
      scripts,
      options: {
        timeout,
        maxExtensions,
        release,
        waitReplicas: { kind: 'choice', default: '0', choices: ['all'], integers: { min: 0, max: 16 } },
        waitTimeout: timeoutOf(100, 4),
      },
    },
    {
      design: redlock,
      name: 'redlock',
      topology: 'quorum',
      scripts,
      options: {
        maxExtensions,
        release,
        quorum: { kind: 'choice', default: 'majority', choices: ['majority', 'all'], integers: { min: 1, max: 99 } },
        fanout: { kind: 'choice', default: 'parallel', choices: ['parallel', 'sequential'] },
        nodeTimeout: timeoutOf(50, 3),
        driftFactor: { kind: 'number', default: 0.01, min: 0, max: 0.5 },
      },
    },
  ])(
    'of $name keeps the servers, defaults and limits that existing command lines rely on',
    ({ design, ...expected }) => {
      expect(design).toMatchObject({ backend: 'redis', ...expected });
      expect(Object.keys(design.options).sort()).toEqual(Object.keys(expected.options).sort());
    },
  );
});
