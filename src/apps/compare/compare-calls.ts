/** Compares the calls of an app with their version at a git revision: their costs, and their bugs. */
import { wallClock } from '../../base/clock.js';
import { folderInRevision } from '../../user-code/revision-folder.js';
import { LockbenchError, type LockFinding, type ThresholdPlan, type ThresholdResult } from '../../contract/index.js';
import { isAcceptedBy } from '../simulation/call-findings.js';
import { Undecided } from '../simulation/gates/gate.js';
import type { AppRunner } from '../simulation/app-runner.js';
import type { FaultSurvey } from '../simulation/fault-survey.js';
import { CallSearch } from '../simulation/search.js';
import { checkNames, searchWith, withAppRunner, type CallsRequest } from '../simulation/simulate-calls.js';
import { callsOf, parseAppTestCase } from '../simulation/test-case.js';
import { evaluateFigure } from '../../measure/metrics/thresholds.js';
import { RunStore } from '../../measure/record/run-folder.js';
import type { AgainstOptions } from '../../measure/compare/against.js';
import { countCosts } from './costs.js';
import { callCosts, callsAgainstFile, type CallCosts, type CallsAgainstDocument, type Regression } from './document.js';
import { ageBeforeBaseline, ageOf, harmsLike, hasTwoIds, type Searched } from './bug-age.js';
import { confirmLosses, damagesIn, lossesIn, type Loss } from './lost-protection.js';
import { acceptTarget, regressionsOf } from './regressions.js';
import { accepts, splitSize } from '../../rules/limits.js';
import { callsComparison } from './checks.js';

type Settings = Omit<CallsRequest, 'signal'>;
type Tested = Searched & { readonly damages: readonly FaultSurvey[] };
type Found = Omit<
  CallsAgainstDocument,
  keyof CallsAgainstPlan['facts'] | 'schemaVersion' | 'kind' | 'startedAt' | 'folder' | 'partial' | 'exitCode'
>;

export interface CallsAgainstPlan {
  readonly facts: Pick<
    CallsAgainstDocument,
    'strategy' | 'revision' | 'workTree' | 'packages' | 'whyNoBaseline' | 'accepted' | 'isIdentical' | 'replay'
  >;
  readonly baseline: Settings | null;
  readonly candidate: Settings;
  readonly thresholds: readonly ThresholdPlan[];
  /** True if a bug that may be old fails the comparison. */
  readonly inconclusiveFails: boolean;
}

const isOfCalls = (one: LockFinding, calls: readonly string[]): boolean =>
  one.calls!.every((name) => calls.includes(name));

function thresholdOf(threshold: ThresholdPlan, costs: readonly CallCosts[]): ThresholdResult {
  const { of } = callCosts[threshold.metric as keyof typeof callCosts];
  const figures = costs.filter(({ name }) => name === (threshold.call ?? name)).map((call) => of(call));
  if (!figures.every((figure) => figure !== null))
    return evaluateFigure(threshold, 'only connections to PostgreSQL are counted, and this app uses none');
  const evaluated = figures.sort((a, b) => b - a).map((figure) => evaluateFigure(threshold, figure));
  return evaluated.find(({ ok }) => !ok) ?? evaluated[0] ?? evaluateFigure(threshold, 'the costs could not be counted');
}

async function testWorkTree(
  appRunner: AppRunner,
  request: CallsRequest,
  { facts, thresholds, baseline }: CallsAgainstPlan,
  found: Found,
): Promise<Tested> {
  const named = thresholds.flatMap(({ call }) =>
    call === undefined ? [] : `:${callsOf({ calls: [{ name: call }] })}`,
  );
  const candidate = await countCosts(appRunner, '');
  checkNames(
    { ...request, accepted: [...facts.accepted.map((one) => splitSize(one).name), ...named] },
    candidate.map(({ name }) => name),
  );
  Object.assign(found, { candidate });
  if (facts.isIdentical) return { mistakes: [], changed: new Set(), isComplete: true, damages: [] };
  const search = await searchWith(appRunner, request);
  const { findings, changed, undecided, coverage } = search;
  const mistakes = findings.all.filter(({ isMistake }) => isMistake);
  Object.assign(found, {
    orders: coverage.orders,
    notTested: [
      ...(coverage.alwaysThrowing ?? []).map(({ name, error }) => `${name} (it always fails with "${error}")`),
      ...coverage.notTested,
    ],
    whyUndecided: undecided[0] ?? null,
    notes: findings.all.filter(({ isMistake }) => !isMistake),
    ...ageBeforeBaseline(mistakes, baseline !== null),
  });
  const damages = baseline === null || undecided.length > 0 ? [] : await damagesIn(search, appRunner.loaded.names);
  return { mistakes, changed, isComplete: undecided.length === 0, damages };
}

/** Says which part of a bug is new, if the baseline has a similar one. */
function withNewHarms(bug: LockFinding, harms: readonly string[]): LockFinding {
  const text = `The old version has a similar bug, but it did not affect ${harms.join(', ')}`;
  const explanation = bug.explanation && {
    ...bug.explanation,
    note: [bug.explanation.note, text].filter(Boolean).join('. '),
  };
  return { ...bug, text: `${bug.text}. New is the harm to ${harms.join(', ')}`, ...(explanation && { explanation }) };
}

/** Searches the baseline only for the calls that show a problem in the work tree. Returns the damage that is new. */
async function testBaseline(appRunner: AppRunner, request: CallsRequest, now: Tested, found: Found): Promise<Loss[]> {
  const baseline = await countCosts(appRunner, folderInRevision(request.file) ?? '');
  const { names } = appRunner.loaded;
  const gone = names.filter((name) => found.candidate.every((one) => one.name !== name));
  const searches = new Map<string, Searched>();
  const search = async (calls: readonly string[], mostSwitches: number): Promise<Searched> => {
    const key = JSON.stringify([calls.toSorted(), mostSwitches]);
    if (!searches.has(key)) {
      const done =
        calls.length === 0 && names.length > 0
          ? null
          : await searchWith(appRunner, { ...request, only: { calls, mostSwitches } });
      const isComplete = done === null || (done.undecided.length === 0 && done.isComplete);
      searches.set(key, {
        mistakes: done?.findings.all.filter(({ isMistake }) => isMistake) ?? [],
        changed: done?.changed ?? new Set(),
        isComplete,
      });
    }
    return searches.get(key)!;
  };
  const byAge = { new: [] as LockFinding[], old: [] as LockFinding[], unclear: [] as LockFinding[] };
  for (const bug of now.mistakes) {
    const kept = bug.calls!.filter((name) => names.includes(name));
    // A new call can be an old one with another name.
    const calls = kept.length === bug.calls!.length && kept.length > 0 ? kept : [...kept, ...gone];
    const switches = parseAppTestCase(bug.story!.text!).switches.length;
    const usual = await search(calls, Math.max(2, switches));
    // In a large app, only the orders with one switch may all have been run.
    const isComplete = usual.isComplete || (switches < 2 && (await search(calls, 1)).isComplete);
    const isSamePair = (one: LockFinding): boolean => calls !== kept || one.calls!.length === kept.length;
    const old = { ...usual, isComplete, mistakes: usual.mistakes.filter(isSamePair) };
    const age = ageOf(bug, old, { ...now, mistakes: now.mistakes.filter((one) => isOfCalls(one, bug.calls!)) });
    const added = bug.harms?.filter((one) => !harmsLike(bug, old.mistakes).includes(one));
    const isBesideOld = age === 'new' && added !== undefined && added.length < bug.harms!.length;
    byAge[age].push(isBesideOld ? withNewHarms(bug, added) : bug);
  }
  const regressions: Regression[] = [];
  for (const one of regressionsOf(baseline, found.candidate)) {
    const old = await search(names, 2);
    const isRepaired = (race: LockFinding): boolean => {
      const left = now.mistakes.filter((other) => isOfCalls(other, race.calls!));
      const isGone = left.every(
        (other) =>
          other.name !== race.name ||
          (byAge.old.includes(other) &&
            !harmsLike(race, [race]).some((harm) => harmsLike(race, [other]).includes(harm))),
      );
      return (
        isGone &&
        (race.calls!.includes(one.call) ||
          race.job?.startsWith(one.call) === true ||
          race.story!.lanes!.some((lane) => lane.endsWith(`: ${one.call}`))) &&
        !race.calls!.some((name) => gone.includes(name)) &&
        (one.cost !== 'cost.sharedLocks' || hasTwoIds(race))
      );
    };
    regressions.push(now.isComplete && old.mistakes.some(isRepaired) ? { ...one, excuse: 'repair' } : one);
  }
  const failing = found.candidate.find(
    ({ name, failure }) => failure !== null && baseline.some((one) => one.name === name && one.failure === null),
  );
  Object.assign(found, {
    baseline,
    regressions,
    newMistakes: byAge.new,
    oldMistakes: byAge.old,
    unclearMistakes: byAge.unclear,
  });
  if (failing !== undefined)
    Object.assign(found, { whyUndecided: `${failing.name} now fails even if it runs alone: ${failing.failure}` });
  const ofOldCalls = now.damages.filter(({ call }) => names.includes(call));
  return lossesIn(ofOldCalls, new CallSearch(appRunner, request), async (call) =>
    [...now.mistakes, ...(await search([call], 2)).mistakes].filter((one) => isOfCalls(one, [call])),
  );
}

/** Keeps one bug for each set of calls and harms. A test case that harms less tells more. */
function distinct(bugs: readonly LockFinding[]): readonly LockFinding[] {
  const kept: LockFinding[] = [];
  for (const one of bugs.toSorted((a, b) => (a.harms?.length ?? 0) - (b.harms?.length ?? 0))) {
    const at = kept.findIndex(
      (other) =>
        other.name === one.name &&
        isOfCalls(one, other.calls!) &&
        (one.harms?.some((harm) => other.harms?.includes(harm)) ?? true),
    );
    if (at < 0) kept.push(one);
  }
  return bugs.filter((one) => kept.includes(one));
}

function withAccepted(found: Found, accepted: readonly string[]): Found {
  const isAccepted = ({ name, story }: LockFinding): boolean =>
    isAcceptedBy(accepted, name, parseAppTestCase(story!.text!));
  const [newBugs, unclearBugs] = [found.newMistakes, found.unclearMistakes].map((all) =>
    distinct(all.filter((one) => !isAccepted(one))),
  );
  return {
    ...found,
    newMistakes: newBugs!,
    unclearMistakes: unclearBugs!,
    oldMistakes: distinct(found.oldMistakes),
    notes: [
      ...distinct([...found.newMistakes, ...found.unclearMistakes].filter(isAccepted)).map((one) => ({
        ...one,
        isMistake: false,
        isAccepted: true as const,
      })),
      ...found.notes,
    ],
    regressions: found.regressions.map((one) => {
      const { name, figure } = acceptTarget(one, found.candidate);
      const isAllowed = [one.cost, name].some((text) => accepts(accepted, text, callCosts[one.cost], figure));
      return isAllowed ? { ...one, excuse: 'accepted' } : one;
    }),
  };
}

export async function compareCalls(
  plan: CallsAgainstPlan,
  options: AgainstOptions & Pick<CallsRequest, 'onProgress'>,
): Promise<CallsAgainstDocument> {
  const { observer, signal } = options;
  const { facts, baseline } = plan;
  const startedAt = wallClock();
  const onNote = (text: string): void => observer.note(text);
  const requestOf = (settings: Settings): CallsRequest => ({
    ...options,
    ...settings,
    accepted: [],
    isCompared: true,
    onNote,
  });
  /** Is filled step by step, so that an interruption keeps what is known. */
  const found: Found = {
    whyUndecided: null,
    baseline: null,
    candidate: [],
    regressions: [],
    thresholds: [],
    orders: [0, 0],
    newMistakes: [],
    oldMistakes: [],
    unclearMistakes: [],
    notes: [],
  };
  const giveUp = (error: unknown): null => {
    if (!(error instanceof Undecided) && !signal.aborted) throw error;
    Object.assign(found, {
      whyUndecided: signal.aborted ? 'the comparison was interrupted' : (error as Error).message,
    });
    return null;
  };
  observer.phase(`${facts.strategy}: counting costs${facts.isIdentical ? '' : ' and looking for bugs'}`);
  const now = await withAppRunner(requestOf(plan.candidate), (appRunner, request) =>
    testWorkTree(appRunner, request, plan, found).catch(giveUp),
  ).catch(giveUp);
  if (facts.isIdentical) Object.assign(found, { baseline: found.candidate });
  else if (baseline !== null && now !== null && !signal.aborted) {
    observer.phase(`${facts.strategy}: comparing with ${facts.revision.name}`);
    const losses = await withAppRunner(requestOf(baseline), (appRunner, request) =>
      testBaseline(appRunner, request, now, found),
    ).catch((error: unknown) => {
      if (!(error instanceof LockbenchError)) return giveUp(error);
      const explained = options.explain(error);
      if (error.code !== 'BAD_PLUGIN' && error.code !== 'BAD_PLAN') throw explained;
      return giveUp(new Undecided(`${explained.message}. ${explained.hint}`.replace(/[. ]+$/, '')));
    });
    if (losses?.length)
      await withAppRunner(requestOf(plan.candidate), (appRunner, request) => confirmLosses(appRunner, request, losses))
        .then((bugs) => Object.assign(found, { newMistakes: [...found.newMistakes, ...bugs] }))
        .catch(giveUp);
  }
  const evaluated = withAccepted(
    { ...found, thresholds: plan.thresholds.map((one) => thresholdOf(one, found.candidate)) },
    facts.accepted,
  );
  const store = RunStore.named(options.out, `against-${facts.strategy}`, startedAt, onNote);
  const undecided: Omit<CallsAgainstDocument, 'exitCode'> = {
    schemaVersion: 1,
    kind: 'calls-against',
    ...facts,
    startedAt: startedAt.toISOString(),
    folder: store.where,
    partial: signal.aborted,
    ...evaluated,
  };
  const { answer, exitCode } = callsComparison(undecided, plan.inconclusiveFails);
  const document = { answer, ...undecided, exitCode: signal.aborted ? options.interruptedExitCode() : exitCode };
  store.writeJson(callsAgainstFile, document);
  return document;
}
