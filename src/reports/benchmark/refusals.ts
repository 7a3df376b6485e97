/** Reports a late read or write that the storage refused. It shows how fencing tokens protect the data. */
import type { RunResult } from '../../contract/index.js';
import { formatCount } from '../../base/units.js';
import { hasHarmlessOverlaps, isViolation } from '../../judge/checks/shared/run-checks.js';
import { evidenceItemsOf, isRefusal, type Refusal } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { createFinding } from './contestant.js';

/** Returns the answer for each lock whose fencing tokens protected the data during a fault. */
export function refusalAnswer(run: RunResult): readonly string[] {
  const [refusal] = refusalsOf(run);
  if (refusal === undefined || isDamaged(run) || !run.faults.some(({ effective }) => effective)) return [];
  const { operation, other } = refusal;
  const word = wordOf(refusal);
  const lease = leaseHadEnded(refusal) ? 'Its lease had ended, and client' : 'Client';
  return [
    `${run.strategy}: the storage refused a late ${word}, so the data was protected. ` +
      `Client ${operation.contender} had the lock with fencing token ${operation.token}. ${lease} ${other.contender} had already got the lock with token ${other.token}.`,
  ];
}

/** Returns the answer for each run in which a unique key has prevented all damage. */
export function uniqueKeyAnswer(run: RunResult): readonly string[] {
  const { strategy, fencing, harm, refusedOperations: count } = run;
  const overlaps = hasHarmlessOverlaps(run)
    ? [`Without a lock (${strategy}), several clients worked at the same time, as expected. This did no harm.`]
    : [];
  if (fencing !== 'unique' || harm?.count !== 0 || count === 0) return overlaps;
  return [
    `${strategy}: 0 ${harm.words}, because the unique key of the storage refused ${formatCount(count)} ${plural(count, 'write', 'writes')} for work that was already done.`,
    ...overlaps,
  ];
}

export function refusalFindings(runs: readonly RunResult[]): readonly Finding[] {
  return runs.flatMap((run) =>
    run.verdicts.flatMap((verdict) => {
      const evidence = verdict.evidence.filter(isRefusal);
      if (evidence.length === 0) return [];
      const count = run.refusedOperations;
      const text = `the storage refused ${formatCount(count)} late ${plural(count, wordOf(evidence[0]!), 'reads and writes')}, because ${plural(count, 'its fencing token was', 'their fencing tokens were')} too old`;
      // The diagram says everything that the sentences of the evidence say.
      const diagrams = evidenceItemsOf({ ...verdict, evidence }).filter((item) => typeof item !== 'string');
      return createFinding(isDamaged(run) ? 'note' : 'protected', run, text, diagrams);
    }),
  );
}

/** Some storage accepts other late operations, for example if it checks only the tokens of writes. */
function isDamaged({ verdicts }: RunResult): boolean {
  return verdicts.some(isViolation);
}

function refusalsOf({ verdicts }: RunResult): readonly Refusal[] {
  return verdicts.flatMap(({ evidence }) => evidence.filter(isRefusal));
}

function wordOf({ what }: Refusal): string {
  return what === 'refused-read' ? 'read' : 'write';
}

/** Returns whether the lease of the refused client had ended. Otherwise, the lock was lost, for example on the server. */
function leaseHadEnded({ operation, diagram }: Refusal): boolean {
  const late = diagram?.contenders.indexOf(operation.contender);
  return (
    diagram?.holders.some(
      ({ contender, validUntilMs }) => contender === late && validUntilMs !== null && validUntilMs <= operation.atMs,
    ) ?? false
  );
}
