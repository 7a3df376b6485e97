import { expect, it } from 'vitest';
import { fixText } from './lock-findings.js';

it('suggests NX for an acquire, but not for a renewal', () => {
  const cure = { kind: 'expiry', place: 'lock.mjs:13', stories: 9, isAlone: true } as const;
  const finding = { name: 'never-expires', isMistake: true } as const;
  expect(fixText({ ...finding, cure })).toContain('NX PX');
  expect(fixText({ ...finding, cure: { ...cure, isRenewal: true } })).not.toContain('NX');
});
