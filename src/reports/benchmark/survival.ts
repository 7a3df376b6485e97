/** Says what each lock of a comparison is built to survive, because a slower design usually buys something. */
import { commandLine } from '../../base/command-line.js';
import type { RunResult } from '../../contract/index.js';
import type { Cell, Table } from '../shared/page.js';
import { namesOf, runsWithoutLock } from './contestant.js';
import { runWords, scorecardWords } from './same-locks.js';

const no = (why: string): Cell => ({ text: `no: ${why}`, level: 'warning' });
const hasReplicas = ({ topology }: RunResult): boolean => topology.replicas > 0;

/** Returns whether a failover can promote a replica that lacks a lock. With zones or after one, the report always says so. */
export const canGrantTwice = (run: RunResult): boolean =>
  (run.zones ?? run.failover) !== undefined && hasReplicas(run) && run.claims.toleratesLoss === 0;

function crashedHolder({ claims }: RunResult): Cell {
  return claims.expires ? { text: 'yes' } : no('locked for ever');
}

function lostServer(run: RunResult): Cell {
  if (hasReplicas(run)) return { text: 'by a failover' };
  return run.claims.toleratesDown > 0 ? { text: `yes: ${run.claims.toleratesDown} of ${run.nodes}` } : no('no locks');
}

function failover(run: RunResult): Cell {
  const { claims, topology } = run;
  if (hasReplicas(run)) return claims.toleratesLoss > 0 ? { text: 'yes' } : no('can grant twice');
  return { text: claims.toleratesDown === 0 ? 'has none' : topology.kind === 'cluster' ? 'yes' : 'needs none' };
}

/** Returns whether a run compares the speed of several locks, and has tried no fault. */
export function comparesOnlySpeed(runs: readonly RunResult[]): boolean {
  return runs.filter((run) => !runsWithoutLock(run)).length > 1 && runs.every(({ faults }) => faults.length === 0);
}

/** Warns against a choice by speed alone, and names the designs that a fault can break. */
export function untriedAnswer(runs: readonly RunResult[]): readonly string[] {
  if (!comparesOnlySpeed(runs)) return [];
  const known = runs.filter((run) => !runsWithoutLock(run) && run.lockTest === undefined);
  const risks = [
    [known.filter(({ claims }) => !claims.expires), 'can stay locked after a crash'],
    [known.filter((run) => hasReplicas(run) && run.claims.toleratesLoss === 0), 'can grant twice'],
  ] as const;
  const texts = risks.filter(([of]) => of.length > 0).map(([of, risk]) => `${namesOf(of)} ${risk}`);
  const design = texts.length === 0 ? '' : ` By design, ${texts.join(', and ')}.`;
  return [`No fault was tried, so the fastest lock need not be the right one.${design}`];
}

export function survivalOf(runs: readonly RunResult[]): readonly Table[] {
  if (!comparesOnlySpeed(runs)) return [];
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const questions = { 'a crashed holder': crashedHolder, 'a lost server': lostServer, 'a failover': failover };
  return [
    {
      kind: 'table',
      isDetail: true,
      isUnfolded: true,
      label: 'strategy',
      rows: locks.map(({ strategy }) => ({ label: strategy })),
      columns: Object.entries(questions).map(([title, answer]) => ({
        title,
        group: 'built to survive (not tried in this run)',
        head: ['', title],
        // The lock file of a user declares nothing about its design.
        cells: locks.map((run) => (run.lockTest === undefined ? answer(run) : { text: 'unknown' })),
      })),
      remarks: [
        `To try a crash: ${commandLine(`${runWords(locks)} --fault crash-holder`)}`,
        `To try the others: ${commandLine(`scorecard ${scorecardWords(locks)}`)}`,
      ],
    },
  ];
}
