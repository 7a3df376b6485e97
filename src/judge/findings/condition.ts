/**
 * Finds the condition that a mistake needs if its story has no fault, such as a long job. A condition counts only if
 * the story passes without it. Two clients that ask at the same moment must pass too, because the condition may only
 * have made them meet.
 */
import { isMistakeName } from '../../contract/finding-names.js';
import { meetingStories } from '../stories/enumerate.js';
import type { History } from '../stories/history.js';
import { judge, type StrictRules } from '../stories/judge.js';
import { hasNoResult } from '../stories/outcome.js';
import type { StoryPlan } from '../stories/story.js';
import type { Violation } from '../stories/violation.js';

export type Condition = 'failed-job' | 'long-job' | 'one-process';

const isInOneProcess = ({ clients }: StoryPlan): boolean => clients[0].process === clients[1].process;

/** Returns each condition that a story has met before its violation, with a story that lacks it. */
function candidates(story: StoryPlan, history: History, { rule, atMs, cause }: Violation): Map<Condition, StoryPlan> {
  const { clients, rivals, ttlMs } = story;
  const found = new Map<Condition, StoryPlan>();
  const jobs = history.jobs.filter(({ enteredMs }) => enteredMs <= atMs);
  if (jobs.some((job) => job.hasFailed && job.leftMs <= atMs))
    found.set('failed-job', { ...story, clients: clients.map(({ end: _end, ...client }) => client) });
  const leaseMs = Math.max(ttlMs, history.facts.leaseMs);
  if (jobs.some(({ enteredMs, leftMs }) => Math.min(leftMs, atMs) - enteredMs >= leaseMs)) {
    const shorter = clients.map((client) => ({ ...client, jobMs: Math.min(client.jobMs, 0.9 * ttlMs) }));
    found.set('long-job', { ...story, clients: shorter });
  }
  const [first, second] = jobs.slice(-2).map(({ call }) => call.process);
  if (rule === 'overlap' && first === second && cause?.kind !== 'changed')
    found.set('one-process', {
      ...story,
      clients: clients.map((client, at) => ({ ...client, process: at + 1 })),
      rivals: rivals.map((_, at) => clients.length + at + 1),
    });
  return found;
}

/** @param play Plays a story in virtual time. A story that passes in real time may only have been lucky. */
export async function provenCondition(
  story: StoryPlan,
  history: History,
  violation: Violation,
  play: (story: StoryPlan) => Promise<History>,
  strict: StrictRules,
): Promise<Condition | undefined> {
  if (history.faults.some(({ atMs }) => atMs <= violation.atMs)) return undefined;
  const allPass = async (stories: readonly StoryPlan[]): Promise<boolean> => {
    for (const one of stories) {
      const replay = await play(one);
      const { violations } = judge(replay, strict);
      if (hasNoResult(replay) || violations.some(({ rule, name }) => rule === violation.rule || isMistakeName(name)))
        return false;
    }
    return true;
  };
  const meetings = isMistakeName(violation.name) ? meetingStories(story) : [];
  for (const [condition, without] of candidates(story, history, violation)) {
    const others = meetings.filter((one) => condition !== 'one-process' || !isInOneProcess(one));
    if (await allPass([without, ...others])) return condition;
  }
  return undefined;
}
