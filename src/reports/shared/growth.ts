/** Describes how a cost of a lock scales with keys, waiters or latency, and why. */
import { inWords } from '../../base/words.js';
import {
  growthKinds,
  largeSizes,
  type Growth,
  type GrowthCause,
  type GrowthFigure,
  type GrowthName,
} from '../../contract/growth.js';
import { formatCount, formatUs } from '../../base/units.js';
import type { RepeatedCommand } from '../../contract/costs.js';
import { originText } from './lock-findings.js';

export function growthValue(name: GrowthName, value: number): string {
  if (growthKinds[name].unit === 'us') return formatUs(value);
  if (name === 'growth.names.heap') return `${formatCount(Math.round(value / 1000))} KB`;
  return value < 10 ? String(value) : formatCount(Math.round(value));
}

export const largeText = ({ name, large, isAtLeast }: GrowthFigure): string =>
  `${isAtLeast ? 'over ' : ''}${growthValue(name, large)}`;

function conditionOf(name: GrowthName): string {
  if (name === 'growth.lateWaiter.idle') return `if a reply to a waiter is ${largeSizes.lateMs}ms late`;
  return growthKinds[name].condition;
}

const sendsCommands = (value: string): string => `each acquire + release sends ${value} commands`;
const goesOnSending = (value: string): string => `their process still sends ${value} commands per second`;
const isIdle = (value: string): string => `the lock is idle for ${value}`;

const effects: Readonly<Record<GrowthName, (value: string) => string>> = {
  'growth.keys.commands': sendsCommands,
  'growth.keys.serverTime': (value) => `each acquire + release keeps the server busy for ${value}`,
  'growth.names.keys': (value) => `${value} keys or entries remain permanently`,
  'growth.names.counters': (value) => `${value} counters remain permanently`,
  'growth.names.scripts': (value) => `the server has cached ${value} scripts`,
  'growth.names.heap': (value) => `the client's heap has grown by ${value}`,
  'growth.waiters.commands': sendsCommands,
  'growth.waiters.idle': (value) => `${isIdle(value)} after each release`,
  'growth.localWaiters.commands': sendsCommands,
  'growth.localWaiters.idle': (value) => `${isIdle(value)} after each release`,
  'growth.lateWaiter.idle': (value) => `that waiter misses the release, and waits ${value}`,
  'growth.slowServer.acquire': (value) => `an uncontended acquire takes ${value}`,
  'growth.slowServer.release': (value) => `a release takes ${value}`,
  'growth.quitters.wait': (value) => `the next client waits ${value}`,
  'growth.longJob.commands': (value) => `the holder sends ${value} commands per second`,
  'growth.released.commands': goesOnSending,
  'growth.abandoned.commands': goesOnSending,
};

/** Returns text such as "SET (lock.mjs:7) and PTTL (lock.mjs:9)". */
export function commandsText(commands: readonly RepeatedCommand[]): string {
  return inWords(commands.map(({ name, origin }) => (origin === null ? name : `${name} (${originText(origin)})`)));
}

export function growthCauseText({ how, origin, command, keys = [], others }: GrowthCause): string {
  const who = origin === null ? 'the lock' : originText(origin);
  const withCommand = command === undefined ? '' : ` with ${command}`;
  return {
    sends:
      others === undefined
        ? `${who} sends ${command}`
        : `the lock sends ${commandsText([{ name: command ?? '', origin }, ...others])}`,
    awaits: `${who} waits for that server's reply to ${command}`,
    blocks: `other commands wait on one connection behind the ${command} of ${who}`,
    sleeps: `a waiter sleeps after the ${command} of ${who}, although nobody holds the lock`,
    leaves: `${who} leaves ${keys.join(', ')} behind${withCommand}`,
    fills: `${who} adds entries to ${keys.join(', ')}${withCommand}`,
    loads: `${who} sends a new script with each ${command}`,
    allocates: `the function at ${who} allocates memory that is not freed during the test`,
  }[how];
}

/**
 * Returns a sentence without its full stop, which begins with a small letter.
 * @param usual The value to compare with. Default: the figure at the small value of the condition
 */
export function growthText(figure: GrowthFigure, usual = figure.small): string {
  const { name, cause, grows, followedUpTo } = figure;
  const limit =
    grows && followedUpTo !== undefined
      ? `, and still grows when the test ends at ${formatCount(followedUpTo)} names`
      : '';
  const text = `${conditionOf(name)}, ${effects[name](largeText(figure))} instead of ${growthValue(name, usual)}${limit}`;
  return cause === undefined ? text : `${text}, because ${growthCauseText(cause)}`;
}

/** Returns the figure that is farthest beyond its limit. A note comes last. */
export function worstGrowth({ figures }: Growth): GrowthFigure | undefined {
  const excess = ({ name, small, large }: GrowthFigure): number => {
    const { isNote, times, by } = growthKinds[name];
    return isNote ? 0 : large / Math.max(times * small, small + by);
  };
  return figures.filter(({ grows }) => grows).sort((a, b) => excess(b) - excess(a))[0];
}

/** Returns the figure that is farthest beyond its limit, and the worst one about the commands of waiters. */
export function shownGrowths(growth: Growth): readonly GrowthFigure[] {
  const ofWaiters = growth.figures.filter(({ name }) => /^growth\.(waiters|localWaiters)\.commands$/.test(name));
  const both = [worstGrowth(growth), worstGrowth({ ...growth, figures: ofWaiters })];
  return [...new Set(both)].filter((figure) => figure !== undefined);
}
