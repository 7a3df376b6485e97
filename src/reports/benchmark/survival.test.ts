import { expect, it } from 'vitest';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { survivalOf } from './survival.js';
import { fault, run } from './testing.js';

const options = { strategy: 'setnx,failover,redlock' };
const runs = resolvePlan(options, await openCatalogue(options), 1).strategies.map(({ label, claims, topology }) =>
  run(label, { claims, topology, nodes: topology.nodes }),
);

it('a comparison says what each design is built to survive, and how to try it', () => {
  const [{ columns, remarks }] = survivalOf(runs);
  expect(columns.map(({ title, cells }) => [title, ...cells.map(({ text }) => text)])).toEqual([
    ['a crashed holder', 'no: locked for ever', 'yes', 'yes'],
    ['a lost server', 'no: no locks', 'by a failover', 'yes: 2 of 5'],
    ['a failover', 'has none', 'no: can grant twice', 'needs none'],
  ]);
  expect(remarks).toEqual([
    'To try a crash: npx lockbench --strategy setnx,failover,redlock --fault crash-holder',
    'To try the others: npx lockbench scorecard --strategy setnx,failover,redlock',
  ]);
});

it('the commands keep the topology', () => {
  const topology = { kind: 'redis-cluster', nodes: 3, replicas: 3 } as const;
  const [{ remarks }] = survivalOf([run('redlock-v5', { topology }), run('own', { topology, file: './own.mjs' })]);
  expect(remarks?.[0]).toContain('--strategy redlock-v5,./own.mjs --topology redis-cluster');
  expect(remarks?.[1]).toContain('redlock-v5@topology=redis-cluster,./own.mjs@topology=redis-cluster');
});

it('one lock, or a run that has tried a fault, gets no such table', () => {
  expect([runs.slice(0, 1), runs.map((one) => ({ ...one, faults: [fault()] }))].flatMap(survivalOf)).toEqual([]);
});
