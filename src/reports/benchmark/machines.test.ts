import { expect, it } from 'vitest';
import type { MachineResult } from '../../contract/index.js';
import { machinesOf } from './machines.js';
import { latency, run } from './testing.js';

const machine: MachineResult = {
  name: 'near',
  throughputHz: 120,
  waitUs: latency(900, 1, 1),
  acquireUs: latency(400, 1, 1),
  roundTripsUs: [310],
  clockErrorMs: 2,
};

it('draws bars only for the locks per second, and says what the check across machines cannot see', () => {
  const [{ columns, remarks }] = machinesOf([run('a', { machines: [machine] })]);
  expect(columns.filter(({ hasBars }) => hasBars).map(({ title }) => title)).toEqual(['throughput']);
  expect(remarks).toEqual([
    'All machines started within 2.00ms of each other. Their clocks are never compared: each client reports the start and end of its job to one process on the coordinating machine. That process misses an overlap that ends before the report arrives, and an overlap with a holder whose lease has expired.',
  ]);
});

it('gives no number to a machine that reached no server', () => {
  const [{ columns }] = machinesOf([run('a', { machines: [{ ...machine, roundTripsUs: [null, null] }] })]);
  expect(columns.slice(-2).map(({ cells }) => cells)).toEqual([[{ text: '-' }], [{ text: '-' }]]);
});

it('has no table for a run on one machine', () => expect(machinesOf([run('a')])).toEqual([]));
