/** Finds data that the old version of a call keeps right after a crash or an error, and the work tree does not. */
import type { LockFinding } from '../../contract/index.js';
import type { AppRunner } from '../simulation/app-runner.js';
import type { FaultSurvey } from '../simulation/fault-survey.js';
import type { CallSearch } from '../simulation/search.js';
import { searchWith, type CallsRequest } from '../simulation/simulate-calls.js';

/** The options of a replay that compares only the parts that have lost their protection. */
export type Loss = Required<Pick<CallsRequest, 'story' | 'faults' | 'parts'>>;
type Result = FaultSurvey['results'][number];

const corrupts = ({ mismatches }: Result, parts: readonly string[]): boolean =>
  mismatches.every((differing) => parts.some((part) => differing.includes(part)));

const harms = (bug: LockFinding, part: string): boolean =>
  (bug.harms ?? []).some((harm) => `${part}.`.startsWith(`${harm}.`));

/** Returns parts that the old version writes and keeps consistent with each other, but that a test case corrupts. */
function lostParts(result: Result, old: FaultSurvey): readonly string[] {
  // Two parts can each match a sequential run, and still contradict each other.
  const pairs = old.writes.flatMap((part, at) => old.writes.slice(at).map((other) => [part, other]));
  let lost: readonly string[] = [];
  for (const pair of pairs.filter((parts) => corrupts(result, parts))) {
    const wider = [...new Set([...lost, ...pair])];
    if (!old.results.some((one) => corrupts(one, wider))) lost = wider;
  }
  return lost;
}

/** Returns the surveys in which a crash or an error corrupts any data. */
export async function damagesIn(search: Pick<CallSearch, 'survey'>, calls: readonly string[]): Promise<FaultSurvey[]> {
  const damages: FaultSurvey[] = [];
  for (const call of calls)
    for (const fault of ['crash-holder', 'error'] as const) {
      const survey = await search.survey(call, fault);
      if (survey?.results.some((result) => corrupts(result, result.mismatches.flat()))) damages.push(survey);
    }
  return damages;
}

/** @param bugsOf Returns the bugs that a call has without a fault. They explain the damage to their data. */
export async function lossesIn(
  damages: readonly FaultSurvey[],
  baseline: Pick<CallSearch, 'survey'>,
  bugsOf: (call: string) => Promise<readonly LockFinding[]>,
): Promise<Loss[]> {
  const losses: Loss[] = [];
  for (const { call, fault, results } of damages) {
    const old = await baseline.survey(call, fault);
    if (!old?.isComplete) continue;
    for (const result of results) {
      const lost = lostParts(result, old);
      const bugs = lost.length === 0 ? [] : await bugsOf(call);
      const parts = lost.filter((part) => !bugs.some((bug) => harms(bug, part)));
      if (corrupts(result, parts)) losses.push({ story: result.testCase, faults: [fault], parts });
    }
  }
  return losses;
}

/** Replays the losses under the rules of `simulate`. Returns one race and one case of half-done work for each call. */
export async function confirmLosses(
  app: AppRunner,
  request: CallsRequest,
  losses: readonly Loss[],
): Promise<LockFinding[]> {
  const bugs = new Map<string, LockFinding>();
  for (const loss of losses) {
    const key = `${loss.story.switches.length} ${loss.story.calls[0].name}`;
    if (bugs.has(key)) continue;
    const { findings } = await searchWith(app, { ...request, ...loss });
    const bug = findings.all.find((one) => one.isMistake && loss.parts.some((part) => harms(one, part)));
    if (bug !== undefined) bugs.set(key, bug);
  }
  return [...bugs.values()];
}
