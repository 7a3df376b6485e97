import { expect, it } from 'vitest';
import { listHint } from './env-hint.js';

it.each([
  [['ETCD_URL'], 3, 'ETCD_URL holds the addresses of all servers'],
  [['ETCD_URL'], 1, undefined],
  [['ETCD_URLS'], 3, undefined],
  [['A_URL', 'B_URL', 'C_URL'], 3, undefined],
])('with --env %j and %i servers', (env, nodes, start) => {
  const topology = { kind: 'cluster', nodes, replicas: 0 } as const;
  expect(listHint({ label: 'lock', file: 'lock.mjs', backend: 'etcd', env, topology })?.split(',')[0]).toBe(start);
});
