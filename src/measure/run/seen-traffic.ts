/** Combines what the workers saw of a user's lock: its commands by kind, and excerpts of its trouble. */
import { sum } from '../../base/sum.js';
import { generalized } from '../../base/placeholders.js';
import type { CommandKind } from '../../contract/index.js';
import { lengthOf, longestFirst } from '../../rules/outages.js';
import type { Round } from '../record/round.js';
import { controlOf } from '../record/shared.js';
import { outageExcerpt, overlapExcerpt } from './excerpts.js';
import type { JobOverlaps } from './job-overlaps.js';
import type { MeasuredRound } from './measure.js';
import { requestToShow, requestOfRound } from '../../rules/one-request.js';

type SeenTraffic = Pick<Round, 'profile' | 'scriptNames' | 'excerpts' | 'request' | 'serialJobs'>;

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

/** Often only one worker sends the text of a script, so its name also replaces the hash that the others report. */
function joinedProfile(all: readonly SeenTraffic[]): SeenTraffic {
  const scriptNames = new Map(all.flatMap((one) => one.scriptNames ?? []));
  const kinds = all
    .flatMap(({ profile }) => profile?.kinds ?? [])
    .map((kind) => ({ ...kind, command: scriptNames.get(kind.command) ?? kind.command }));
  if (all.every(({ profile }) => profile === undefined)) return {};
  const commands = [...new Set(kinds.map(({ command }) => command))];
  const joined = commands.map((command) => joinedKind(kinds.filter((one) => one.command === command)));
  const jobs = sum(all, ({ profile }) => profile?.jobs ?? 0);
  const silentReleases = sum(all, ({ profile }) => profile?.silentReleases ?? 0);
  const sorted = joined.sort((a, b) => b.replyUs - a.replyUs);
  return {
    profile: { jobs, ...(silentReleases > 0 && { silentReleases }), kinds: sorted },
    scriptNames: [...scriptNames],
  };
}

export function trafficOfRound(
  round: Round,
  { spec, measured, shared }: MeasuredRound,
  jobs: JobOverlaps,
): SeenTraffic {
  const { plan, shape } = spec;
  const request = requestOfRound(measured.reports.flatMap((report) => report.request ?? []));
  const profile = {
    ...joinedProfile(measured.reports.flatMap(({ activity }) => activity ?? [])),
    ...(request && { request }),
  };
  // The clocks of several machines do not agree.
  if (plan.machines !== undefined) return profile;
  const [openNs, closeNs] = controlOf(shared).window;
  const events = measured.reports.map(({ activity }) => activity?.events);
  const traffic = {
    events,
    clientsPerWorker: plan.contenders,
    serverNames: round.nodeNames,
    windowNs: [openNs, closeNs] as const,
  };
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
  const request = requestToShow(rounds.flatMap((round) => round.request ?? []));
  const excerpts = ['overlap', 'outage'].flatMap((kind) => all.find((one) => one.kind === kind) ?? []);
  const serialJobs = rounds.every((round) => round.serialJobs) ? sum(rounds, (round) => round.serialJobs ?? 0) : 0;
  const { profile } = joinedProfile(rounds);
  return {
    ...(profile && { profile }),
    ...(excerpts.length > 0 && { excerpts }),
    ...(request && { request }),
    ...(serialJobs > 0 && { serialJobs }),
  };
}
