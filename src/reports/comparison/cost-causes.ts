/** Finds why a cost of a lock has risen, such as an added command or a longer retry delay. */
import { formatSettingMs } from '../../base/units.js';
import { inWords } from '../../base/words.js';
import type { CostName, Costs, JobCommand, Origin } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { originText } from '../shared/lock-findings.js';

export interface Cause {
  /** The cause as part of a sentence, such as "lock.mjs:14 sends EXISTS". */
  readonly text: string;
  readonly origin: Origin | null;
}

/** What the code at `origin` does, such as "sends EXISTS". */
type Action = readonly [origin: Origin | null, verb: string];

/** Returns why a cost is worse in the new version of a lock. Null if unknown. */
export function causeOf(name: CostName, { exact, packages }: AgainstDocument): Cause | null {
  const [before, now] = [exact.baseline?.costs, exact.candidate.costs];
  const action = before && now && actionOf(name, before, now);
  if (!action) return null;
  const [origin, verb] = action;
  const who = origin === null ? 'the lock' : originText(origin);
  const changed = packages.find((one) => origin?.packages.includes(one.name));
  if (changed === undefined) return { text: `${who} ${verb}`, origin };
  const earlier = changed.baseline ? ` (before: ${changed.baseline})` : '';
  return { text: `${changed.name} ${changed.candidate}${earlier}, called in ${who}, ${verb}`, origin };
}

function actionOf(name: CostName, before: Costs, now: Costs): Action | null {
  switch (name) {
    case 'cost.connections':
    case 'cost.leaks':
      return leakAction(name, before, now);
    case 'cost.roundTrips':
    case 'cost.releaseRoundTrips':
    case 'cost.commands':
      return commandAction(name, before, now);
    case 'cost.gaveUp':
    case 'replay.failed':
      return giveUpAction(before, now) ?? retryAction(name, before, now);
    case 'replay.wait.mean':
    case 'cost.wait':
    case 'cost.handOver':
    case 'cost.overtaking':
      return retryAction(name, before, now) ?? sleepAction(before, now);
    case 'cost.longWaitHandoff':
      return sleepAction(before, now);
    case 'cost.waiterCommands':
      return retryAction(name, before, now) ?? addedWaiterCommand(before, now);
    default:
      return null;
  }
}

function leakAction(name: CostName, before: Costs, now: Costs): Action | null {
  const leak = now.leaks.find(({ what }) => !before.leaks.some((one) => one.what === what)) ?? now.leaks.at(0);
  if (leak?.origin == null) return null;
  if (leak.what === 'connections') return [leak.origin, 'opens the connections'];
  return name === 'cost.leaks' ? [leak.origin, `creates the ${leak.what}`] : null;
}

function commandAction(name: CostName, before: Costs, now: Costs): Action | null {
  const isPart = ({ isRelease }: JobCommand): boolean =>
    name === 'cost.commands' || isRelease === (name !== 'cost.roundTrips');
  const [old, current] = [before.commands.filter(isPart), now.commands.filter(isPart)];
  const added = addedCommands(old, current);
  const named = added.find(({ origin }) => origin !== null) ?? added.at(0);
  if (named !== undefined) return [named.origin, `sends ${inWords([...new Set(added.map((one) => one.name))])}`];
  const later = current?.find(
    (one, at) => at < old.length && one.roundTrip - current[0].roundTrip > old[at].roundTrip - old[0].roundTrip,
  );
  return later === undefined ? null : [later.origin, `waits for a reply before it sends ${later.name}`];
}

function retryAction(name: CostName, before: Costs, { retry }: Costs): Action | null {
  if (retry === null) return null;
  const oldMs = before.retry?.ms ?? Infinity;
  const explains = name === 'cost.waiterCommands' ? 1.25 * retry.ms < oldMs : retry.ms > 1.25 * oldMs;
  if (!explains) return null;
  return [retry.origin, `retries ${delayText(retry.ms)}${oldMs === Infinity ? '' : ` instead of ${delayText(oldMs)}`}`];
}

function giveUpAction({ givesUpAfterMs: oldMs = Infinity }: Costs, { givesUpAfterMs: ms }: Costs): Action | null {
  if (ms === undefined || 1.25 * ms > oldMs) return null;
  return [null, `gives up after ${formatSettingMs(ms)}, where the old version kept waiting`];
}

function sleepAction(before: Costs, now: Costs): Action | null {
  if (before.sleepsThroughRelease !== false || now.sleepsThroughRelease !== true) return null;
  return [now.retry?.origin ?? null, 'now sleeps until its timer ends, and the release does not wake it'];
}

function addedWaiterCommand({ waiterCommands: old }: Costs, { waiterCommands: current }: Costs): Action | null {
  const added = current?.find(({ name }) => old?.every((one) => kindOf(one.name) !== kindOf(name)));
  return added === undefined ? null : [added.origin, `sends ${added.name} while the client waits`];
}

const kindOf = (command: string): string => command.replace(/^EVALSHA/, 'EVAL');

function delayText(ms: number): string {
  return ms === 0 ? 'immediately' : `after ${formatSettingMs(Number(ms.toPrecision(2)))}`;
}

/** Returns the commands that the new version of a lock sends in addition to those of the old version. */
function addedCommands(old: readonly JobCommand[], current: readonly JobCommand[]): readonly JobCommand[] {
  const unpaired = old.map(({ name }) => kindOf(name));
  const added: JobCommand[] = [];
  for (const command of current) {
    const at = unpaired.indexOf(kindOf(command.name));
    if (at === -1) added.push(command);
    else unpaired.splice(at, 1);
  }
  return added;
}
