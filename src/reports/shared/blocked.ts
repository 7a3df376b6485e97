import { assessmentOf } from './assessment.js';
import type { Page } from './page.js';

const titles = { 'blocked-effect': 'Blocked side effects', setup: 'Environment variables' };

/** Adds sentences about what lockbench has kept from the user's code, unless the result already has them as warnings. */
export function withBlocked(page: Page, texts: readonly string[], code: keyof typeof titles = 'blocked-effect'): Page {
  const { warnings } = assessmentOf(page);
  const missing = texts.filter((text) => !warnings.some(({ message }) => message === text));
  if (missing.length === 0) return page;
  const findings = missing.map((text) => ({ level: 'warning', labels: [], text, evidence: [] }) as const);
  const blocked = { code, lock: null, affectsStatus: false };
  return {
    ...page,
    warnings: [...warnings, ...missing.map((text) => ({ ...blocked, values: { text }, message: text }))],
    blocks: [...page.blocks, { kind: 'findings', title: titles[code], findings }],
  };
}
