/** Brings the simulation of a user's lock up to date. Runs, comparisons and scorecards contain one. */
import { bugRules, isBugName, ruleTexts } from '../contract/finding-names.js';
import type { Costs, LockFinding, LockFindingName, LockRule, LockTest } from '../contract/index.js';
import { formatMs } from '../base/units.js';
import { factText } from '../reports/shared/lock-findings.js';
import { withNulls } from './lacking.js';

export interface StoredFinding extends Omit<LockFinding, 'name'> {
  /** `story` stands for whatever its test case has found. */
  readonly name: LockFindingName | 'story';
}

export function currentLockTest(stored: LockTest): LockTest {
  const { findings, handOverMs, costs } = stored;
  return {
    ...withNulls(stored, 'coverage'),
    findings: findings.map(currentFinding),
    handOverMs: handOverMs ?? findings.find(({ name }) => name === 'kept-after-job')?.ms ?? null,
    ...(costs && { costs: currentCosts(costs) }),
  };
}

export const currentCosts = (stored: Costs): Costs => withNulls(stored, 'waiterCommands');

export function currentFinding(stored: StoredFinding): LockFinding {
  const name = stored.name === 'story' ? ((stored.story?.mistake ?? 'overlap') as LockFindingName) : stored.name;
  const finding = { ...stored, name };
  if (finding.text !== undefined || factText(finding) !== null) return finding;
  return { ...finding, text: sentenceOf(finding) };
}

/** The rules for the names that are no rule themselves. */
const rulesOfNames: Readonly<Record<string, LockRule>> = {
  'renewal-too-rare': 'renewal-stops',
  'wrong-unit': 'never-expires',
  'never-granted': 'locked-out',
  'lost-script': 'locked-out',
  'release-fails': 'kept-after-job',
  'release-without-effect': 'kept-after-job',
  'kept-after-failure': 'kept-after-job',
};

/** Describes a finding that was stored without a sentence. */
function sentenceOf({ name, place, command, error, ms }: LockFinding): string {
  const rule = isBugName(name) ? bugRules[name] : name;
  const summary = ruleTexts[rulesOfNames[rule] ?? (rule as LockRule)] ?? name;
  const facts = [place, command ?? error, ms === undefined ? undefined : formatMs(ms)].filter(
    (one) => one !== undefined,
  );
  return facts.length === 0 ? summary : `${summary} (${facts.join(': ')})`;
}
