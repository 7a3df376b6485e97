import type { FaultRecord, Result, RunResult } from '../../contract/index.js';
import { earlierCheck, withEarlierNames, withoutEarlierVerdicts } from '../../base/earlier-names.js';
import { omit } from '../../base/omit.js';
import { linesOf } from '../shared/diagram.js';
import { evidenceItemsOf } from '../shared/evidence.js';

/**
 * Converts a result to schema version 1. Leaves out most of the newer fields. Some stay, such as `outages` and
 * `freeLockUs`, because released programs may read them.
 */
export function firstVersionOf(result: Result): unknown {
  const document = withoutEarlierVerdicts(withEarlierNames(result));
  return { ...omit(document, 'comparisons', 'tailComparisons'), schemaVersion: 1, runs: document.runs.map(runOf) };
}

function runOf(run: RunResult): unknown {
  return {
    ...omit(
      run,
      'metrics',
      'assessment',
      'starvedRequests',
      'unservedRequests',
      'waitCheck',
      'errorTable',
      'waitBreakdown',
      'serverLoad',
      'design',
      'file',
      'env',
      'warmup',
      'requests',
      'capacityHz',
      'backend',
      'operations',
      'refusedOperations',
      'freeKey',
      'lateHolders',
      'machines',
      'course',
      'joinedSeries',
    ),
    series: run.series.map((point) => omit(point, 'planned', 'wantedHz', 'failed', 'errors', 'p90Us', 'limitedBy')),
    nodeFailures: run.nodeFailures.map((failure) => omit(failure, 'message')),
    claims: omit(run.claims, 'honoursWaitTime'),
    fairness: omit(run.fairness, 'grantsOf', 'waitUsOf'),
    verdicts: run.verdicts.map((verdict) => ({
      ...omit(verdict, 'samples', 'isHarmless'),
      check: earlierCheck(verdict.check),
      evidence: linesOf(evidenceItemsOf(verdict)),
    })),
    faults: run.faults.map(faultOf),
  };
}

/** Converts a fault record to schema version 1, which merges `whyNoEffect` and `whyNotHealed` into `what`. */
function faultOf(fault: FaultRecord): unknown {
  const { startedMs, what, whyNoEffect, whyNotHealed, steps } = fault;
  const done = startedMs === null ? [whyNoEffect ?? what] : [what, ...named('no effect', whyNoEffect)];
  return {
    ...omit(fault, 'servers', 'clients', 'whyNoEffect', 'whyNotHealed'),
    what: [...done, ...named('not healed', whyNotHealed)].join('; '),
    steps: steps.map((step) => omit(step, 'server', 'isPromoted')),
  };
}

function named(name: string, reason: string | null): readonly string[] {
  return reason === null ? [] : [`${name}: ${reason}`];
}
