/** Summarises the record of a test run, either briefly for the search or in detail for the report. */
import { relative } from 'node:path';
import { isMistakeName, mistakeRules } from '../../contract/finding-names.js';
import type { LockFinding, LockFindingName, Story, Trouble } from '../../contract/index.js';
import { faultKinds, type KeyLife } from './faults.js';
import type { Finding } from './finding.js';
import { freeMsOf, majorityOf, statesOn, type History, type Job } from './history.js';
import { judge, type StrictRules, type Verdict } from './judge.js';
import { storyText, type StoryPlan } from './story.js';
import { drawingOf, eventsOf, placeText, requestText } from './tell.js';

/** A command or job start at which the search can inject another fault. */
export interface OpenStep extends KeyLife {
  readonly process: number;
  readonly number: number;
  readonly isJob: boolean;
  /** Key for finding duplicates. It is equal for steps that send the same command in the same situation. */
  readonly kind: string;
}

export interface Outcome {
  readonly names: readonly LockFindingName[];
  /** The distinct steps at which the search can add another fault. All of them come after the last injected fault. */
  readonly steps: readonly OpenStep[];
  readonly refusedWrites: number;
  /** False if the run ended before all planned faults were injected. */
  readonly hasAllFaults: boolean;
  readonly isUndecided: boolean;
  /** Cost of the run, roughly in Redis commands. Unlike elapsed time, it is the same on every machine. */
  readonly work: number;
}

/** Returns whether this kind of bug takes a long wait to detect. Tests skip the wait once the bug is known. */
export function needsLongWait(name: LockFindingName): boolean {
  return (
    isMistakeName(name) &&
    /^(locked-out|never-returns|never-expires|lost-script|renewal-goes-on)$/.test(mistakeRules[name])
  );
}

export function outcomeOf(story: StoryPlan, history: History, strict: StrictRules, work: number): Outcome {
  const { findings, refusals } = judge(history, strict);
  const names = new Set(findings.map(({ name }) => name));
  const { jobs } = history;
  if (story.clients[0]!.lock === 2 && !jobs.some(({ call }) => call.lock === 2)) names.add('unusual-name');
  return {
    names: [...names],
    steps: stepsOf(history),
    refusedWrites: refusals.length,
    hasAllFaults: history.faults.length === story.faults.length,
    isUndecided: findings.length === 0 && hasNoResult(history),
    work,
  };
}

/** Returns whether a run has ended too early to tell that the lock goes on working. */
function hasNoResult({ isCutShort, isVirtual, waiters, jobs, deaths }: History): boolean {
  const isOpen = ({ call }: Job): boolean =>
    call.returnedMs === Infinity && !deaths.some(({ process }) => process === call.process);
  return isCutShort || (!isVirtual && (waiters.length > 0 || jobs.some(isOpen)));
}

function stepsOf(history: History): readonly OpenStep[] {
  const { facts, faults } = history;
  const states = statesOn(history, 0);
  const leftMs = (atMs: number): number => {
    const ms = freeMsOf(states.map((one) => one.findLast((state) => state.atMs <= atMs)?.endMs ?? -Infinity)) - atMs;
    return ms > 0 && ms < 3 * facts.leaseMs ? Math.round(ms) : facts.leaseMs;
  };
  const counts = new Map<string, number>();
  const lastCallMs = history.calls.find(({ isLast }) => isLast)?.calledMs ?? Infinity;
  // Index the steps, because the check for duplicates below also compares the next command.
  const signatures = new Map(
    history.steps.map(({ process, number, request }) => [`${process}.${number}`, request?.signature ?? 'job']),
  );
  return history.steps.flatMap(({ process, number, atMs, request, situation }) => {
    if (atMs <= (faults.at(-1)?.atMs ?? -Infinity) || (faults.length === 0 && atMs >= lastCallMs)) return [];
    const answer = /^(?:[-+*$]|:0|:-?)/.exec(request?.answers.at(-1)?.replace(/^[$*]-1/, '_') ?? '')?.[0] ?? '_';
    const kind = `${request?.signature ?? 'job'} ${answer} ${situation} ${facts.servers === 1 && situation.includes('asks') ? signatures.get(`${process}.${number + 1}`) : ''}`;
    const count = (counts.get(`${process} ${kind}`) ?? 0) + 1;
    counts.set(`${process} ${kind}`, count);
    // The same command goes to every server. Test only its first copy, and the copy that completes the majority.
    if (count !== 1 && (request === null || count !== majorityOf(facts.servers))) return [];
    const afterMs = leftMs(atMs + (history.isVirtual ? 0 : 60));
    return {
      process,
      number,
      isJob: request === null,
      kind: `${kind} ${count}`,
      beforeMs: leftMs(atMs - 1e-3),
      afterMs,
    };
  });
}

/** The detailed account of one test run, for the report. */
export interface Telling {
  /** The problems found, each with the events that lead to it. The scenario numbers are filled in later. */
  readonly findings: readonly LockFinding[];
  /** The events of the run. If a fencing token blocked a write, the events end there. */
  readonly story: Story;
  readonly isUndecided: boolean;
}

export function troubleOf({ faults, clients }: StoryPlan, leaseMs: number): Trouble {
  const fault = faults.at(-1);
  if (fault !== undefined) return faultKinds[fault.kind]!.trouble;
  if (clients.some(({ end }) => end !== undefined))
    return clients.some(({ end }) => end === 'dies') ? 'dead-process' : 'failed-jobs';
  return clients.some(({ jobMs }) => jobMs > leaseMs) ? 'long-jobs' : 'none';
}

const storyNotes = ['crashes', 'stuck', 'blocks-itself'] as const;

export function tellingOf(plan: StoryPlan, history: History, strict: StrictRules, lockFile: string | null): Telling {
  const verdict: Verdict = judge(history, strict);
  const storyOf = (finding: Finding | null): Story => {
    const events = eventsOf(history, finding, verdict, lockFile);
    const name = finding?.name ?? 'story';
    const cause = causeOf(name);
    return {
      number: 0,
      text: storyText(plan),
      trouble: troubleOf(plan, history.facts.leaseMs),
      mistake: isMistakeName(name) ? mistakeRules[name] : (storyNotes.find((note) => note === name) ?? null),
      ...(cause === null ? {} : { cause }),
      ...(verdict.refusals.length === 0 ? {} : { refusedWrites: verdict.refusals.length }),
      events,
      drawing: drawingOf(history, history.startMs + (events.at(-1)?.atMs ?? 0)),
    };
  };
  const findings = [...new Map(verdict.findings.toReversed().map((finding) => [finding.name, finding])).values()];
  return {
    story: storyOf(null),
    isUndecided: findings.length === 0 && hasNoResult(history),
    findings: findings.map((finding) => {
      const { name, ms, request, error } = finding;
      const place = request?.sender.place ?? error?.place ?? null;
      return {
        name,
        isMistake: isMistakeName(name),
        ...(ms === undefined || ms === Infinity ? {} : { ms: Math.round(ms) }),
        ...(request === undefined ? {} : { command: requestText(request) }),
        ...(place === null ? {} : { place: placeText(place), file: relative('', place.file) }),
        ...(error == null ? {} : { error: error.text }),
        ...(history.facts.serverName === undefined ? {} : { server: history.facts.serverName }),
        ...(finding.isForeignWrite === true ? { isForeignWrite: true } : {}),
        ...circumstancesOf(finding, history),
        story: storyOf(finding),
      };
    }),
  };
}

/** Returns troubleshooting hints for a finding in which two clients held the lock at once. */
function circumstancesOf({ name, clients, atMs }: Finding, history: History): Pick<LockFinding, 'answer' | 'hints'> {
  if (!['overlap', 'not-refused', 'no-command', 'shared-token'].includes(name)) return {};
  const [second, first] = clients.map((client) =>
    history.jobs.findLast(({ call, enteredMs }) => call.client === client && enteredMs <= atMs),
  );
  if (second === undefined || first === undefined) return {};
  // Report a suspicious `acquire` result only if it differs from the result that the first holder got.
  if (second.doubtful !== null && second.doubtful !== first.doubtful) return { answer: second.doubtful };
  if (history.faults.length > 0 || atMs > first.enteredMs + history.ttlMs) return {};
  if (first.call.process === second.call.process) return { hints: ['one-process'] };
  return name === 'shared-token' ? {} : { hints: ['no-fault'] };
}

function causeOf(name: LockFindingName): NonNullable<Story['cause']> | null {
  if (name === 'job-not-awaited' || name === 'released-early') return 'released-early';
  return ['not-refused', 'no-command', 'fails-open', 'overwrites-lock'].includes(name) ? 'not-refused' : null;
}
