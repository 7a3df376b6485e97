/** Describes how a cost of a lock grows, and why. */
import {
  growthKinds,
  type Growth,
  type GrowthCause,
  type GrowthFigure,
  type GrowthName,
} from '../../contract/growth.js';
import { formatCount, formatUs } from '../../base/units.js';
import { originText } from './lock-findings.js';

export function growthValue(name: GrowthName, value: number): string {
  if (growthKinds[name].unit === 'us') return formatUs(value);
  if (name === 'growth.names.heap') return `${formatCount(Math.round(value / 1000))} KB`;
  return value < 10 ? String(value) : formatCount(Math.round(value));
}

export const largeText = ({ name, large, isAtLeast }: GrowthFigure): string =>
  `${isAtLeast ? 'over ' : ''}${growthValue(name, large)}`;

const sendsCommands = (value: string): string => `each job sends ${value} commands`;
const goesOnSending = (value: string): string => `their process still sends ${value} commands per second`;
const staysFree = (value: string): string => `the lock stays free for ${value}`;

const effects: Readonly<Record<GrowthName, (value: string) => string>> = {
  'growth.keys.commands': sendsCommands,
  'growth.keys.serverTime': (value) => `each job keeps the server busy for ${value}`,
  'growth.names.keys': (value) => `${value} keys or entries stay for good`,
  'growth.names.counters': (value) => `${value} counters stay for good`,
  'growth.names.scripts': (value) => `the server has got ${value} scripts`,
  'growth.names.heap': (value) => `the heap of the client has grown by ${value}`,
  'growth.waiters.commands': sendsCommands,
  'growth.waiters.idle': (value) => `${staysFree(value)} after each job`,
  'growth.localWaiters.commands': sendsCommands,
  'growth.localWaiters.idle': (value) => `${staysFree(value)} after each job`,
  'growth.lateWaiter.idle': (value) => `that waiter misses the release, and waits ${value}`,
  'growth.slowServer.acquire': (value) => `a free lock takes ${value}`,
  'growth.slowServer.release': (value) => `a release takes ${value}`,
  'growth.quitters.wait': (value) => `the next client waits ${value}`,
  'growth.longJob.commands': (value) => `the holder sends ${value} commands per second`,
  'growth.released.commands': goesOnSending,
  'growth.abandoned.commands': goesOnSending,
};

function causeText({ how, origin, command, keys = [] }: GrowthCause): string {
  const who = origin === null ? 'the lock' : originText(origin);
  const withCommand = command === undefined ? '' : ` with ${command}`;
  return {
    sends: `${who} sends ${command}`,
    awaits: `${who} waits for the answer of that server to ${command}`,
    blocks: `other commands wait on one connection behind the ${command} of ${who}`,
    sleeps: `a waiter sleeps after the ${command} of ${who}, while the lock is free`,
    leaves: `${who} leaves ${keys.join(', ')} behind${withCommand}`,
    fills: `${who} adds entries to ${keys.join(', ')}${withCommand}`,
    loads: `${who} sends a new script with each ${command}`,
    allocates: `the function at ${who} allocates memory that stays`,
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
  const text = `${growthKinds[name].condition}, ${effects[name](largeText(figure))} instead of ${growthValue(name, usual)}${limit}`;
  return cause === undefined ? text : `${text}, because ${causeText(cause)}`;
}

/** Returns the figure that is farthest beyond its limit. A note comes last. */
export function worstGrowth({ figures }: Growth): GrowthFigure | undefined {
  const excess = ({ name, small, large }: GrowthFigure): number => {
    const { isNote, times, by } = growthKinds[name];
    return isNote ? 0 : large / Math.max(times * small, small + by);
  };
  return figures.filter(({ grows }) => grows).sort((a, b) => excess(b) - excess(a))[0];
}
