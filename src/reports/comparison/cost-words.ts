/** Describes how costs, such as round trips, changed between two versions of a lock, and the cause if it is known. */
import { formatFigure, formatNumber, formatSettingMs } from '../../base/units.js';
import { costKinds, type CostName, type Costs, type JobCommand, type Origin } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import type { CostChange } from '../../measure/compare/cost-changes.js';
import { leftText, originText } from '../shared/lock-findings.js';
import { inWords, plural } from '../shared/text.js';
import { notCounted } from '../shared/changes.js';

export interface Cause {
  /** The cause as part of a sentence, such as "lock.mjs:14 sends EXISTS". */
  readonly text: string;
  readonly origin: Origin | null;
}

export function costFigure(name: CostName, value: number | null, costs: Costs | null): string {
  if (value === null) return notCounted;
  if (name === 'cost.leaks') return inWords(costs!.leaks.map(leftText)) || 'nothing';
  const { unit } = costKinds[name];
  return unit === 'number' ? shortNumber(value) : formatFigure(value, unit);
}

export function shortNumber(value: number): string {
  return value >= 100 ? formatNumber(value) : String(Number(value.toPrecision(2)));
}

/** Returns a change as a part of a sentence, such as "a free lock takes 2 round trips instead of 1". */
export function changeText({ name, baseline, candidate }: CostChange, { exact }: AgainstDocument): string {
  const now = costFigure(name, candidate, exact.candidate.costs);
  const instead = `instead of ${costFigure(name, baseline, exact.baseline!.costs)}`;
  const count = (what: string): string => `${now} ${plural(candidate!, what)} ${instead}`;
  const texts: Readonly<Record<CostName, string>> = {
    'cost.roundTrips': `a free lock takes ${count('round trip')}`,
    'cost.releaseRoundTrips': `a release takes ${count('round trip')}`,
    'cost.acquire': `a free lock takes ${now} ${instead}`,
    'cost.connections': `each job opens ${count('connection')}`,
    'cost.commands': `each job sends ${count('command')}`,
    'cost.bytes': `each job sends ${count('byte')}`,
    'cost.wait': `with 8 clients, every tenth one waits at least ${now} ${instead}`,
    'cost.handOver': `a waiting client gets the lock ${now} after its release ${instead}`,
    'cost.overtaking': `${now} of the jobs overtake a waiting client ${instead}`,
    'cost.waiterCommands': `a waiting client sends ${now} commands per second ${instead}`,
    'cost.longWaitHandoff': `after a wait of 3 to 6 s, the handoff takes ${now} ${instead}`,
    'cost.splitVote': `after a split vote, nobody holds the lock for ${now} ${instead}`,
    'cost.leaks': `1,000 jobs leave ${now} behind${baseline === 0 ? '' : ` ${instead}`}`,
  };
  return texts[name];
}

/** Returns why a metric is worse in the new version of a lock, such as an added command. Null if unknown. */
export function causeOf({ name }: CostChange, { exact, packages }: AgainstDocument): Cause | null {
  const [before, now] = [exact.baseline!.costs!, exact.candidate.costs!];
  const cause = (origin: Origin | null, verb: string): Cause => {
    const changed = packages.find((one) => origin?.packages.includes(one.name));
    const version =
      changed && `${changed.name} ${changed.candidate}${changed.baseline ? ` (before: ${changed.baseline})` : ''}`;
    const who = origin === null ? 'the lock' : originText(origin);
    return { text: `${version === undefined ? who : `${version}, called in ${who},`} ${verb}`, origin };
  };
  const leak = now.leaks.find(({ what }) => !before.leaks.some((one) => one.what === what)) ?? now.leaks[0];
  switch (name) {
    case 'cost.connections':
      return leak?.what === 'connections' && leak.origin !== null ? cause(leak.origin, 'opens them') : null;
    case 'cost.leaks':
      return leak?.origin == null ? null : cause(leak.origin, leak.what === 'connections' ? 'opens them' : 'adds them');
    case 'cost.roundTrips':
    case 'cost.releaseRoundTrips':
    case 'cost.commands': {
      const isPart = ({ isRelease }: JobCommand): boolean =>
        name === 'cost.commands' || isRelease === (name !== 'cost.roundTrips');
      const [old, current] = [before.commands.filter(isPart), now.commands.filter(isPart)];
      const added = addedCommands(old, current);
      const named = added.find(({ origin }) => origin !== null) ?? added[0];
      if (named !== undefined)
        return cause(named.origin, `sends ${inWords([...new Set(added.map((one) => one.name))])}`);
      const later = current.find(
        (one, at) => one.roundTrip - current[0]!.roundTrip > (old[at]?.roundTrip ?? Infinity) - old[0]!.roundTrip,
      );
      return later === undefined ? null : cause(later.origin, `waits for an answer before it sends ${later.name}`);
    }
    case 'cost.wait':
    case 'cost.handOver':
    case 'cost.overtaking':
    case 'cost.waiterCommands': {
      const [old, current] = [before.retry?.ms ?? Infinity, now.retry?.ms ?? Infinity];
      const explains = name === 'cost.waiterCommands' ? 1.25 * current < old : current > 1.25 * old;
      if (!explains || now.retry === null) return null;
      const pause = current === 0 ? 'without a pause' : `after ${pauseText(current)}`;
      return cause(
        now.retry.origin,
        `asks again ${pause}${old === Infinity ? '' : ` instead of ${old === 0 ? 'at once' : `after ${pauseText(old)}`}`}`,
      );
    }
    default:
      return null;
  }
}

function pauseText(ms: number): string {
  return formatSettingMs(Number(ms.toPrecision(2)));
}

/** Returns the commands that the new version of a lock sends in addition to those of the old version. */
function addedCommands(old: readonly JobCommand[], current: readonly JobCommand[]): readonly JobCommand[] {
  const kindOf = ({ name }: JobCommand): string => name.replace(/^EVALSHA/, 'EVAL');
  const unpaired = old.map(kindOf);
  const added: JobCommand[] = [];
  for (const command of current) {
    const at = unpaired.indexOf(kindOf(command));
    if (at === -1) added.push(command);
    else unpaired.splice(at, 1);
  }
  return added;
}
