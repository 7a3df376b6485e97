/** Decides between worse, no worse and not compared, for locks, calls and stored runs. */
import type { StoredBaseline } from '../../contract/baseline.js';
import type { GateAnswer } from '../../contract/gate-answer.js';
import { exitCodes, isStallCost, type Result } from '../../contract/index.js';
import { assess } from '../metrics/assessment.js';
import {
  growthRegressionsOf,
  hasNewViolation,
  lostGrowthsOf,
  undecidedInRealTime,
  type AgainstDocument,
} from './against-document.js';
import type { CallsAgainstDocument } from './calls/document.js';
import { isUnconfirmedRise } from './cost-changes.js';

// The names of the parts are stored in JSON, CSV and JUnit. `reports/shared/gate-words.ts` has their labels.
type State = Exclude<keyof GateAnswer, 'verdict'>;
type Part = readonly [name: string, state: State];

const decided = (name: string, isDecided: boolean): Part => [name, isDecided ? 'compared' : 'notDecided'];
const open = (name: string): Part => [name, 'notDecided'];
const identical: readonly Part[] = [
  ['files and packages', 'compared'],
  ['mistakes', 'leftOut'],
  ['speed', 'leftOut'],
];

function gateAnswer(isWorse: boolean, isInterrupted: boolean, parts: readonly Part[]): GateAnswer {
  const namesOf = (wanted: State): string[] => [
    ...new Set(parts.flatMap(([name, state]) => (state === wanted ? name : []))),
  ];
  const lists = { compared: namesOf('compared'), notDecided: namesOf('notDecided'), leftOut: namesOf('leftOut') };
  if (isInterrupted && lists.notDecided.length === 0) lists.notDecided.push('the rest of the run');
  if (isWorse) return { verdict: 'worse', ...lists };
  return {
    verdict: lists.notDecided.length > 0 || lists.compared.length === 0 ? 'not compared' : 'no worse',
    ...lists,
  };
}

function costParts(document: AgainstDocument): readonly Part[] {
  const { costs, newGrowths, baseline, candidate } = document.exact;
  const unknown = costs.filter(({ verdict }) => verdict === 'unknown');
  if (unknown.length === costs.length) return [open('counted costs')];
  const lost = lostGrowthsOf(document).map(([name]) => name);
  const missing = Object.keys({ ...baseline?.growth?.missing, ...candidate.growth?.missing });
  const nameOf = (name: string): string => (candidate.costs?.isAtRealServer ? 'costs in virtual time' : name);
  return [
    ['counted costs', 'compared'],
    ...unknown.map((one): Part =>
      one.baseline === one.candidate || isStallCost(one.name) ? [nameOf(one.name), 'leftOut'] : open(one.name),
    ),
    ...costs.filter(isUnconfirmedRise).map(({ name }) => open(name)),
    ...(newGrowths === undefined ? [['growth', 'leftOut'] as const] : []),
    ...missing.map((name): Part => [name, lost.some((one) => one === name) ? 'notDecided' : 'leftOut']),
  ];
}

function measuredParts(document: AgainstDocument): readonly Part[] {
  const { probes = [], jobsAtOnce, cpu, heldCpu, realTime, partial } = document;
  const missing = (name: string): Part => [name, partial ? 'notDecided' : 'leftOut'];
  const all = [...probes, ...(jobsAtOnce ? [{ ...jobsAtOnce, name: 'jobs at once' }] : [])];
  const unknown = all.filter(({ verdict }) => verdict === 'unknown').map(({ name }) => name);
  const parts: Part[] = [];
  if (all.length === 0) parts.push(missing('probes'));
  else if (unknown.length === 0 || unknown.length === all.length) parts.push(decided('probes', unknown.length === 0));
  else parts.push(['other probes', 'compared'], ...unknown.map(open));
  parts.push(cpu ? decided('CPU time', cpu.verdict !== 'unknown') : missing('CPU time'));
  if (heldCpu) parts.push(decided('CPU time with held locks', heldCpu.verdict !== 'unknown'));
  const loads = ['free', 'contended'].map((keys) => {
    const [name, part] = [`real time with ${keys} keys`, realTime.find((one) => one.keys === keys)];
    return part ? decided(name, !undecidedInRealTime(document).includes(part)) : missing(name);
  });
  const [[, free], [, contended]] = loads;
  return free === contended ? [...parts, ['real time', free]] : [...parts, ...loads];
}

function isLockWorse(document: AgainstDocument): boolean {
  const { exact, probes = [], cpu, heldCpu, jobsAtOnce, realTime } = document;
  const changes = [...exact.costs, ...probes, ...realTime, cpu, heldCpu, jobsAtOnce];
  if (changes.some((one) => one && ['worse', 'higher', 'lower', 'regression'].includes(one.verdict))) return true;
  if (growthRegressionsOf(exact).length > 0 || exact.newGrowths?.some(({ isAccepted }) => isAccepted)) return true;
  return exact.newMistakes.length > 0 || hasNewViolation(document);
}

function lockParts(document: AgainstDocument): readonly Part[] {
  const { baseline, candidate } = document.exact;
  if (document.isIdentical) return identical;
  if (baseline === null) return [open('mistakes'), open('speed')];
  return [decided('mistakes', candidate.isDecided), ...costParts(document), ...measuredParts(document)];
}

export const lockAnswer = (document: AgainstDocument): GateAnswer =>
  gateAnswer(isLockWorse(document), document.partial, lockParts(document));

export const holdsOfNewCall = (name: string): string => `the holds of the new call ${name}`;

function callParts(document: CallsAgainstDocument): readonly Part[] {
  const { baseline, candidate, whyUndecided, unclearMistakes, orders, notTested = [], partial } = document;
  if (document.isIdentical) return identical;
  if (baseline === null) return [open('mistakes'), open('holds')];
  const added = candidate.filter(({ name }) => baseline.every((old) => old.name !== name));
  return [
    decided('mistakes', whyUndecided === null && unclearMistakes.length === 0 && !partial),
    decided('holds', added.length < candidate.length),
    ...notTested.map(open),
    ...added.map(({ name }): Part => [holdsOfNewCall(name), 'leftOut']),
    ...(orders[0] < orders[1] ? [['some orders', 'leftOut'] as const] : []),
  ];
}

export function callsAnswer(document: CallsAgainstDocument): GateAnswer {
  return gateAnswer(
    document.newMistakes.length + document.regressions.length > 0,
    document.partial,
    callParts(document),
  );
}

export function hasComparedNothing({ counts, costs }: StoredBaseline): boolean {
  return costs === undefined && counts.every(({ verdict }) => verdict === 'unknown');
}

export function storedRunAnswer(result: Result, baselines: readonly StoredBaseline[]): GateAnswer {
  const { exitCode, partial, runs } = result;
  const counts = baselines.flatMap((one) => one.counts);
  const costs = baselines.flatMap((one) => one.costs ?? []);
  const isSimulated = baselines.every((one) => one.costs !== undefined);
  const counted = (name: string, isCounted: boolean): Part => decided(name, isCounted || isSimulated);
  // The comparison itself can cause exit code 6 too, so that code alone says nothing about safety.
  const isInvalid =
    exitCode === exitCodes.invalid && (partial || runs.some((run) => assess(run).outcome === 'invalid'));
  const isKnown = (wanted: string): boolean =>
    baselines.every((one) => one.counts.some(({ name, verdict }) => name === wanted && verdict !== 'unknown'));
  const hasOnlySum = isKnown('roundTripsPerGrant') && !isKnown('acquireRoundTrips');
  const hasRisen = [...counts, ...costs].some(({ verdict }) => verdict === 'worse' || verdict === 'accepted');
  return gateAnswer(hasRisen || exitCode === exitCodes.violation, partial, [
    counted('round trips', isKnown('roundTripsPerGrant')),
    ...(hasOnlySum ? [['the round trips of the acquire alone', 'leftOut'] as const] : []),
    counted('commands', isKnown('commandsPerGrant')),
    ...(costs.length > 0 ? [decided('costs in virtual time', true)] : []),
    ...costs.filter(isUnconfirmedRise).map(({ name }) => open(name)),
    ...(isInvalid ? [open('safety')] : []),
    ['times', baselines.some(({ tenfold }) => tenfold !== undefined) ? 'notDecided' : 'leftOut'],
    ...baselines
      .flatMap(({ unmatched = [] }) => unmatched)
      .map((name): Part => [`${name} (only in one run)`, 'leftOut']),
  ]);
}
