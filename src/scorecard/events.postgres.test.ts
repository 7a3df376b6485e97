// @module-tag long
/** Events on real servers. Each expected cell follows from the documents of its design. */
import { afterAll, expect } from 'vitest';
import { runsEtcd } from '../backends/etcd/etcd.testing.js';
import { runsPostgres } from '../backends/postgres/postgres.testing.js';
import { eachCase, long } from '../base/cases.testing.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { measureCell } from './measure-cell.js';
import { eventTestsOf } from './tests.js';

afterAll(removeTempFolders);
const catalogue = await openCatalogue();

eachCase(
  [
    ['redlock', 'server dies', 'held'],
    ['failover', 'network splits', 'BROKEN'],
    ['setnx', 'network splits', 'no lock'],
    ['single', 'network splits', 'held'],
    ['postgres-lease', 'server dies', 'held'],
    ['etcd', 'server dies', 'held'],
    long(['zookeeper', 'server dies', 'held']),
    long(['setnx', 'holder crashes', 'no lock']),
    ['redlock', 'servers split', 'held'],
    ['etcd', 'servers split', 'held'],
    ['zookeeper', 'servers split', 'held'],
    ['postgres', 'servers split', 'BROKEN'],
    ['postgres-lease', 'servers split', 'BROKEN'],
  ],
  '%s, %s: %s',
  async (lock, event, outcome) => {
    const tests = eventTestsOf(lock, {
      faults: catalogue.faults,
      resolve: (options) => resolvePlan(options, catalogue, 1),
      trials: 1,
    });
    const [test] = tests.filter((one) => one.event === event);
    const cell = await measureCell(test, {
      trials: 1,
      out: makeTempFolder(),
      lockTests: new Map(),
      signal: new AbortController().signal,
    });
    expect([cell.outcome, cell.why]).toEqual([outcome, '']);
  },
  { skip: !runsPostgres || !runsEtcd },
);
