/** Combines what the workers saw of a user's lock: its commands by kind, and excerpts of its trouble. */
import { sum } from '../../base/sum.js';
import { generalized } from '../../base/placeholders.js';
import type { CommandKind, CommandProfile, RunResult } from '../../contract/index.js';
import { lengthOf, longestFirst } from '../../rules/outages.js';
import type { Round } from '../record/round.js';
import { controlOf } from '../record/shared.js';
import { outageExcerpt, overlapExcerpt } from './excerpts.js';
import type { JobOverlaps } from './job-overlaps.js';
import type { MeasuredRound } from './measure.js';

type SeenTraffic = Pick<RunResult, 'profile' | 'excerpts' | 'serialJobs'>;

function joinedKind(all: readonly CommandKind[]): CommandKind {
  const total = (field: 'count' | 'refused' | 'failed' | 'replyUs'): number => sum(all, (one) => one[field]);
  const keys = all.flatMap(({ commonKey }) => commonKey ?? []).sort((a, b) => b.count - a.count);
  const same = keys.filter(({ key }) => key === keys[0].key);
  return {
    command: all[0].command,
    count: total('count'),
    refused: total('refused'),
    failed: total('failed'),
    replyUs: total('replyUs'),
    ...(same.length > 0 && { commonKey: { key: generalized(keys[0].key), count: sum(same, ({ count }) => count) } }),
  };
}

function joinedProfile(all: readonly (CommandProfile | undefined)[]): Pick<SeenTraffic, 'profile'> {
  const kinds = all.flatMap((one) => one?.kinds ?? []);
  if (kinds.length === 0) return {};
  const commands = [...new Set(kinds.map(({ command }) => command))];
  const joined = commands.map((command) => joinedKind(kinds.filter((one) => one.command === command)));
  return { profile: { jobs: sum(all, (one) => one?.jobs ?? 0), kinds: joined.sort((a, b) => b.replyUs - a.replyUs) } };
}

export function trafficOfRound(
  round: Round,
  { spec, measured, shared }: MeasuredRound,
  jobs: JobOverlaps,
): SeenTraffic {
  const { plan, shape } = spec;
  const profile = joinedProfile(measured.reports.map(({ activity }) => activity?.profile));
  // The clocks of several machines do not agree.
  if (plan.machines !== undefined) return profile;
  const [openNs, closeNs] = controlOf(shared).window;
  const events = measured.reports.map(({ activity }) => activity?.events);
  const traffic = { events, clientsPerWorker: plan.contenders, windowNs: [openNs, closeNs] as const };
  const withoutGrants = round.history.counters.grants === 0 ? [{ fromMs: 0, untilMs: (closeNs - openNs) / 1e6 }] : [];
  const outage = [...longestFirst(round.outages), ...withoutGrants].at(0);
  const excerpts = [overlapExcerpt(jobs.onOneKey, traffic), outage && outageExcerpt(outage, traffic)].flatMap(
    (one) => one ?? [],
  );
  const serialJobs = jobs.serialJobs(shape.open, plan.workers * plan.contenders, closeNs - openNs);
  return { ...profile, ...(excerpts.length > 0 && { excerpts }), ...(serialJobs !== null && { serialJobs }) };
}

/** Returns the first overlap and the longest outage of all rounds. Jobs are serial only if they were in every round. */
export function trafficOfRun(rounds: readonly SeenTraffic[]): SeenTraffic {
  const all = rounds.flatMap(({ excerpts }) => excerpts ?? []).sort((a, b) => lengthOf(b) - lengthOf(a));
  const excerpts = ['overlap', 'outage'].flatMap((kind) => all.find((one) => one.kind === kind) ?? []);
  const serialJobs = rounds.every((round) => round.serialJobs) ? sum(rounds, (round) => round.serialJobs ?? 0) : 0;
  return {
    ...joinedProfile(rounds.map(({ profile }) => profile)),
    ...(excerpts.length > 0 && { excerpts }),
    ...(serialJobs > 0 && { serialJobs }),
  };
}
