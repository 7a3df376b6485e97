/** Reports reads and writes that the storage refused, because of an outdated fencing token or a unique constraint. */
import { plural } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { formatCount } from '../../base/units.js';
import { hasHarmlessOverlaps } from '../../verify/checks/shared/run-checks.js';
import { evidenceItemsOf, isRefusal, type Refusal } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { createFinding } from './run-facts.js';
import { hasFailed } from '../../measure/metrics/assessment.js';

/** Returns a summary sentence if fencing tokens protected the data during a fault. */
export function refusalAnswer(run: RunResult): readonly string[] {
  const [refusal] = refusalsOf(run);
  if (refusal === undefined || hasFailed(run) || !run.faults.some(({ effective }) => effective)) return [];
  const { operation, other } = refusal;
  const word = wordOf(refusal);
  const lease = leaseHadEnded(refusal) ? 'Its lease had expired, and client' : 'Client';
  return [
    `${run.strategy}: the storage rejected a stale ${word}, so the data was protected. ` +
      `Client ${operation.contender} held the lock with fencing token ${operation.token}. ${lease} ${other.contender} had already acquired the lock with token ${other.token}.`,
  ];
}

export const overlapWithoutLock = ({ strategy }: RunResult): string =>
  `With no lock (${strategy}), jobs overlapped, as expected.`;

/** Returns summary sentences for a run in which a unique key in the storage prevented duplicate work. */
export function uniqueKeyAnswer(run: RunResult): readonly string[] {
  const { strategy, fencing, harm, refusedOperations: count } = run;
  const overlaps = hasHarmlessOverlaps(run) ? [`${overlapWithoutLock(run)} This did no harm.`] : [];
  if (fencing !== 'unique' || harm?.count !== 0 || !count) return overlaps;
  return [
    `${strategy}: 0 ${harm.words}, because the storage's unique key rejected ${formatCount(count)} duplicate ${plural(count, 'write')}.`,
    ...overlaps,
  ];
}

export function refusalFindings(runs: readonly RunResult[]): readonly Finding[] {
  return runs.flatMap((run) =>
    run.verdicts.flatMap((verdict) => {
      const evidence = verdict.evidence.filter(isRefusal);
      const count = run.refusedOperations;
      if (evidence.length === 0 || count === null) return [];
      const text = `the storage rejected ${formatCount(count)} stale ${plural(count, wordOf(evidence[0]!), 'reads and writes')}, because ${plural(count, 'its fencing token was', 'their fencing tokens were')} too old`;
      // Keeps only the diagrams from the evidence, because its sentences describe the same events.
      const diagrams = evidenceItemsOf({ ...verdict, evidence }).filter((item) => typeof item !== 'string');
      return createFinding(hasFailed(run) ? 'note' : 'protected', run, text, diagrams);
    }),
  );
}

function refusalsOf({ verdicts }: RunResult): readonly Refusal[] {
  return verdicts.flatMap(({ evidence }) => evidence.filter(isRefusal));
}

function wordOf({ what }: Refusal): string {
  return what === 'refused-read' ? 'read' : 'write';
}

/** Returns whether the client's lease had expired when the storage refused its operation. */
function leaseHadEnded({ operation, diagram }: Refusal): boolean {
  const late = diagram?.contenders.indexOf(operation.contender);
  return (
    diagram?.holders.some(
      ({ contender, validUntilMs }) => contender === late && validUntilMs !== null && validUntilMs <= operation.atMs,
    ) ?? false
  );
}
