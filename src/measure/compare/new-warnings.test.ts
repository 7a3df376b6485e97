import { expect, it } from 'vitest';
import type { LockFinding, StrategyPlan } from '../../contract/index.js';
import { newWarnings, type TestedLock } from './new-bugs.js';

const [shared, added] = ['stuck', 'leftovers'].map((name) => ({ name, isMistake: false }) as LockFinding);
const lockOf = (label: string, findings: readonly LockFinding[]): TestedLock =>
  ({ strategy: { label, topology: {} }, findings, coverage: { time: 'virtual' } }) as TestedLock;

it('counts a warning as new only if a replay on the old version does not show it', async () => {
  const shownBy: Record<string, readonly LockFinding[]> = { main: [shared], branch: [shared, added] };
  const replay = ({ label }: StrategyPlan) => Promise.resolve(shownBy[label]);
  const { signal } = new AbortController();
  expect(await newWarnings(lockOf('main', []), lockOf('branch', [shared, added]), signal, replay)).toEqual([added]);
});
