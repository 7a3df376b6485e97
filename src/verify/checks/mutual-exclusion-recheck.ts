/**
 * Checks in shared memory that two contenders never have the lock at the same time. Unlike the check
 * `mutual-exclusion`, it does not compare times, so it does not depend on a clock.
 */
import type { Check } from '../../contract/index.js';
import { evaluated, sinceOpeningMs } from './shared/verdict.js';

const maxEvidence = 5;

export default {
  name: 'mutual-exclusion-recheck',
  help: 'checks mutual-exclusion a second time, with shared memory instead of recorded times',
  open(history, context) {
    if (history.cell === null) return null;
    const { doubleGrants, conflicts } = history.cell;
    const evidence = conflicts
      .filter((conflict) => conflict.insideValid)
      .slice(0, maxEvidence)
      .map(({ key, atNs, enteringContender, insideContender }) => ({
        kind: 'overlap' as const,
        key,
        atMs: sinceOpeningMs(history, atNs),
        entering: context.contenderNames(enteringContender),
        inside: context.contenderNames(insideContender),
        moreEntered: 0,
        wrongReleaser: null,
        diagram: null,
      }));
    return {
      close: () => evaluated(this.name, context.claims.exclusion, doubleGrants, history.counters.grants, evidence),
    };
  },
} satisfies Check;
