/** Compares a failing story with its nearest passing one, and tells the first command whose effect on the lock differs. */
import type { History, KeyState } from '../stories/history.js';
import type { StoryPlan } from '../stories/story.js';
import { effects, senderOf, sentText } from './words.js';

export interface NearStory {
  readonly story: StoryPlan;
  /** The difference to the failing story, such as "Without the fault". */
  readonly without: string;
}

/** Returns the stories that lack one fault, one failure of a job or one client, the nearest first. */
export function nearStories(story: StoryPlan): readonly NearStory[] {
  const { clients, faults } = story;
  const without = faults.length > 1 ? 'Without the last fault' : 'Without the fault';
  if (faults.length > 0) return [{ story: { ...story, faults: faults.slice(0, -1) }, without }];
  const calm = clients.map(({ end: _end, ...client }) => client);
  if (clients.some(({ end }) => end !== undefined))
    return [{ story: { ...story, clients: calm }, without: 'If the job ends as usual' }];
  const alone = clients.length + story.rivals.length > 1 ? clients.toReversed() : [];
  return alone.map((client) => ({
    story: { ...story, clients: [client], rivals: [] },
    without: 'Without other clients',
  }));
}

const sameEffect = (one: KeyState, other: KeyState | undefined): boolean =>
  one.change === other?.change && one.request!.signature === other.request!.signature;

/** Returns the writes of a process to the first server from `fromMs` on. A run of renewals counts once. */
function writesOf({ writes }: History, process: number, fromMs: number, untilMs: number): readonly KeyState[] {
  return writes
    .filter(({ request, lock, server }) => request?.process === process && lock === 0 && server === 0)
    .filter(({ atMs }) => atMs >= fromMs && atMs <= untilMs)
    .filter((state, at, all) => state.change !== 'extended' || !sameEffect(state, all[at - 1]));
}

/** Returns a sentence about the first difference before `untilMs`. Undefined if the writes do not differ. */
export function contrastOf(failing: History, passing: History, untilMs: number, without: string): string | undefined {
  // The stories are the same until the fault begins.
  const fromMs = failing.faults.at(-1)?.atMs ?? 0;
  const differences = [...passing.starts.keys()].flatMap((process) => {
    const [here, there] = [writesOf(failing, process, fromMs, untilMs), writesOf(passing, process, fromMs, Infinity)];
    const at = there.findIndex((state, index) => !sameEffect(state, here[index]));
    const [missing, extra] = [there[at], here[at === -1 ? there.length : at]];
    const isNew = extra !== undefined && extra.change !== 'taken' && !there.some((state) => sameEffect(state, extra));
    if (isNew) {
      const text = `${senderOf(failing, extra.request!)} sent ${sentText(extra.request!)}, and this ${effects[extra.change][1]} the key`;
      return { atMs: extra.atMs, text: `${text}. ${without}, that does not happen` };
    }
    // A client that does not get the lock is a consequence, and no cause.
    if (missing === undefined || missing.change === 'taken' || missing.atMs > untilMs) return [];
    const text = `${without}, ${sentText(missing.request!)} ${effects[missing.change][0]} the key. Here, that does not happen`;
    return { atMs: missing.atMs, text };
  });
  return differences.toSorted((a, b) => a.atMs - b.atMs)[0]?.text;
}
