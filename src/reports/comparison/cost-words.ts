/** Describes how the counted costs, such as round trips, changed between two versions of a lock. */
import { formatFigure } from '../../base/units.js';
import { inWords, plural } from '../../base/words.js';
import { costKinds, type CostName } from '../../contract/index.js';
import type { AgainstDocument, Version } from '../../measure/compare/against-document.js';
import type { State } from '../../measure/compare/checks/checks.js';
import type { CostChange } from '../../measure/compare/cost-changes.js';
import { costLabels } from '../../rules/cost-labels.js';
import { acceptValue } from '../../rules/limits.js';
import { excessText, limitOf, notCounted, shortNumber } from '../shared/changes.js';
import { commandsText } from '../shared/growth.js';
import { leftText } from '../shared/lock-findings.js';
import { causeOf } from './cost-causes.js';
import type { MetricChange } from './metric-change.js';

function costFigure(name: CostName, value: number | null): string {
  if (value === null) return notCounted;
  if (name === 'cost.leaks' && value === 0) return 'none';
  const { unit } = costKinds[name];
  return unit === 'number' ? shortNumber(value) : formatFigure(value, unit);
}

const leaksText = (version: Version | null): string => inWords(version?.costs?.leaks.map(leftText) ?? []) || 'nothing';

function changeText({ name, baseline, candidate }: CostChange, { exact }: AgainstDocument): string {
  const now = costFigure(name, candidate);
  const instead = `instead of ${costFigure(name, baseline)}`;
  const count = (what: string): string => `${now} ${plural(candidate ?? 0, what)} ${instead}`;
  const texts: Readonly<Record<CostName, string>> = {
    'cost.roundTrips': `an uncontended acquire takes ${count('round trip')}`,
    'cost.releaseRoundTrips': `a release takes ${count('round trip')}`,
    'cost.acquire': `an uncontended acquire takes ${now} ${instead}`,
    'cost.connections': `each acquire + release opens ${count('connection')}`,
    'cost.commands': `each acquire + release sends ${count('command')}`,
    'cost.bytes': `each acquire + release sends ${count('byte')}`,
    'cost.gaveUp': `with 8 clients, ${now} of the requests give up ${instead}`,
    'cost.wait': `with 8 clients, the p90 wait is ${now} ${instead}`,
    'cost.handOver': `the handoff to a waiter takes ${now} ${instead}`,
    'cost.overtaking': `${now} of acquires overtake a waiter ${instead}`,
    'cost.waiterCommands': `a waiter sends ${now} commands per second ${instead}`,
    'cost.longWaitHandoff': `after a wait of 3 to 6 s, the handoff takes ${now} ${instead}`,
    'cost.splitVote': `after a split vote, nobody holds the lock for ${now} ${instead}`,
    'cost.leaks': `1,000 jobs leak ${leaksText(exact.candidate)}${baseline === 0 ? '' : ` instead of ${leaksText(exact.baseline)}`}`,
    'replay.failed': `with your traffic, ${now} of the requests give up ${instead}`,
    'replay.wait.mean': `with your traffic, the mean wait is ${now} ${instead}`,
    'replay.wait.p99': `with your traffic, the p99 wait is ${now} ${instead}`,
    'replay.commands': `with your traffic, each acquire sends ${count('command')}`,
  };
  return texts[name];
}

function waiterCommandsText({ exact }: AgainstDocument): string | undefined {
  const commands = exact.candidate.costs?.waiterCommands ?? [];
  return commands.length === 0 ? undefined : `A waiter sends ${commandsText(commands)}`;
}

export function costChange(change: CostChange, state: State, document: AgainstDocument): MetricChange {
  const { name, baseline, candidate, verdict } = change;
  const kind = costKinds[name];
  const row = {
    name,
    label: costLabels[name],
    before: costFigure(name, baseline),
    now: costFigure(name, candidate),
    // Without an old version, the heading already says that nothing was compared.
    mark: document.exact.baseline === null ? 'same' : state,
    text: changeText(change, document),
  };
  if (baseline === null || candidate === null || state === 'same') return row;
  const excess = excessText(baseline, candidate, limitOf(name, kind, baseline, document.accepted), kind.unit);
  if (state === 'inconclusive') return { ...row, unconfirmed: `${excess}, but it varies too much to confirm` };
  if (verdict !== 'worse') return row;
  const cause = causeOf(name, document);
  return {
    ...row,
    excess,
    accept: acceptValue(name, kind, candidate),
    cause: cause?.text,
    source: cause?.origin,
    ...(name === 'cost.waiterCommands' && { observed: waiterCommandsText(document) }),
  };
}

/** These costs have a row only if they have changed. */
const minor: readonly CostName[] = ['cost.acquire', 'cost.connections'];

export function hasRow({ name, baseline, candidate }: CostChange, state: State): boolean {
  if (minor.includes(name)) return baseline !== null && candidate !== null && state !== 'same';
  return baseline !== null || candidate !== null;
}
