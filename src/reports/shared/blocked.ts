import type { Page } from './page.js';

/**
 * Adds the side effects that lockbench has kept the user's code from, unless the result already has them as warnings.
 * @param texts One sentence for each kind of side effect.
 */
export function withBlocked(page: Page, texts: readonly string[]): Page {
  const { warnings = [] } = Object(page.document) as { readonly warnings?: readonly unknown[] };
  const missing = texts.filter((text) => !warnings.includes(text));
  if (missing.length === 0) return page;
  const findings = missing.map((text) => ({ level: 'warning', labels: [], text, evidence: [] }) as const);
  return { ...page, blocks: [...page.blocks, { kind: 'findings', title: 'Blocked side effects', findings }] };
}
