import { assessmentOf } from './assessment.js';
import type { Page } from './page.js';

/**
 * Adds the side effects that lockbench has kept the user's code from, unless the result already has them as warnings.
 * @param texts One sentence for each kind of side effect.
 */
export function withBlocked(page: Page, texts: readonly string[]): Page {
  const { warnings } = assessmentOf(page);
  const missing = texts.filter((text) => !warnings.some(({ message }) => message === text));
  if (missing.length === 0) return page;
  const findings = missing.map((text) => ({ level: 'warning', labels: [], text, evidence: [] }) as const);
  const blocked = { code: 'blocked-effect', lock: null, affectsStatus: false };
  return {
    ...page,
    warnings: [...warnings, ...missing.map((text) => ({ ...blocked, values: { text }, message: text }))],
    blocks: [...page.blocks, { kind: 'findings', title: 'Blocked side effects', findings }],
  };
}
