import { expect, it } from 'vitest';
import type { FaultLab } from '../contract/index.js';
import kill from './kill.js';

it.each([
  ['none', ['primary']],
  ['everysec', []],
  ['always', []],
])('with the persistence %s, these servers have certainly lost their locks: %j', async (persistence, names) => {
  const servers = [{ name: 'primary', kill: () => Promise.resolve() }];
  const lab = {
    topology: { kind: 'single' },
    targets: servers,
    servers,
    persistence,
    claims: {},
    nowMs: () => 0,
    onHeal: () => {},
  };
  const { lost = [] } = await kill.strike(lab as unknown as FaultLab);
  expect(lost.map(({ name }) => name)).toEqual(names);
});
