import { expect, it } from 'vitest';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { canGrantTwice, survivalOf, untriedAnswer } from './survival.js';
import { control, fault, run, sentinel, type RunChanges } from './testing.js';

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

const { claims } = run('a');
const durable = { ...sentinel, claims: { ...claims, toleratesLoss: 1 } };
const ownFile = { ...sentinel, claims: { ...claims, expires: false }, lockTest: cleanSearch };

it('the table is an unfolded detail, and knows nothing about a lock file', () => {
  const column = (title: string, text: string) => ({
    title,
    group: 'built to survive (not tried in this run)',
    head: ['', title],
    cells: [{ text }, { text: 'unknown' }],
  });
  expect(survivalOf([run('a', durable), run('own', ownFile)])).toMatchObject([
    {
      isDetail: true,
      isUnfolded: true,
      label: 'strategy',
      columns: [
        column('a crashed holder', 'yes'),
        column('a lost server', 'by a failover'),
        column('a failover', 'yes'),
      ],
    },
  ]);
});

it('the warning against a choice by speed names only risks that a design is known to have', () => {
  const warning = 'No fault was tried, so the fastest lock need not be the right one.';
  expect(untriedAnswer([run('a', durable), run('own', ownFile), control(1)])).toEqual([warning]);
  expect(untriedAnswer([run('a'), run('b', sentinel)])).toEqual([`${warning} By design, b can grant twice.`]);
});

it('there is no such warning for one lock, or if one of the locks has met a fault', () => {
  expect(untriedAnswer([run('a'), control(1)])).toEqual([]);
  expect(untriedAnswer([run('a'), run('b', { faults: [fault()] })])).toEqual([]);
});

const zones = { roundTripsMs: [1, 30], servers: [[], []], raisedMs: {} };

it.each<[boolean, RunChanges]>([
  [true, { ...sentinel, zones }],
  [false, sentinel],
  [false, { zones }],
  [false, { ...durable, zones }],
])('in zones, a lock with replicas that tolerates no lost write can grant twice: %s (case %#)', (can, changes) => {
  expect(canGrantTwice(run('a', changes))).toBe(can);
});
