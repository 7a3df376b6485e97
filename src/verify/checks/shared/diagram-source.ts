/** Collects the events for a sequence diagram of what clients and servers did with one lock. */
import type { History, Moment, CheckContext, TraceStep } from '../../../contract/index.js';
import { releasedNs, sectionOf, type Overlap, type HoldingPeriod } from './overlaps.js';

export interface DiagramSpan {
  readonly key: number;
  readonly fromNs: number;
  readonly toNs: number;
  /** Numbers of the contenders, in the order of their columns in the diagram. */
  readonly contenders: readonly number[];
}

/** The recorded data for a sequence diagram. `sections` returns the lock grants in a given time range. */
export interface DiagramSource extends Omit<History, 'rows'> {
  sections(span: Omit<DiagramSpan, 'contenders'>): readonly HoldingPeriod[];
}

export function diagramSourceOf(history: History): DiagramSource {
  return {
    ...history,
    sections({ key, fromNs, toNs }) {
      const rows = history.rows.during(key, fromNs, toNs);
      return Array.from({ length: rows.count }, (_, row) => sectionOf(rows, row));
    },
  };
}

export interface DiagramMoment extends Pick<Moment, 'event' | 'text' | 'fault'> {
  readonly atNs: number;
  /** Number of the contender that caused the event. Null if the event is a fault. */
  readonly contender: number | null;
  readonly answers?: ReadonlyMap<number, string | null>;
  readonly hit?: readonly string[];
}

/** Maximum expected delay of the reply to a release. The next client may get the lock before this reply arrives. */
export const answerNs = 20e6;

/**
 * Finds a client that released the next holder's lock by accident, after its own lease had ended. Returns null if there
 * is none.
 */
export function findWrongRelease(source: DiagramSource, { inside, entering }: Overlap): HoldingPeriod | null {
  const isSame = (a: HoldingPeriod, b: HoldingPeriod): boolean =>
    a.contender === b.contender && a.enterNs === b.enterNs;
  // A much earlier holder may have sent the late release. The search therefore goes back by one lease duration.
  const untilNs = inside.validUntilNs === Infinity ? entering.enterNs : inside.validUntilNs;
  const before = source.sections({
    key: inside.key,
    fromNs: inside.enterNs - (untilNs - inside.enterNs),
    toNs: entering.enterNs,
  });
  const found = before.find(
    (one) =>
      !isSame(one, inside) &&
      !isSame(one, entering) &&
      releasedNs(one) > inside.enterNs &&
      releasedNs(one) <= entering.enterNs + answerNs &&
      one.validUntilNs < releasedNs(one),
  );
  return found ?? null;
}

/**
 * Each lock grant is recorded twice: in the list of grants, and in the command trace. Two records match if their
 * timestamps differ by at most this time.
 */
const linkLimitNs = 20e6;
/**
 * The diagram takes these events from the list of lock grants. The command trace has them too, but with less precise
 * times.
 */
const describedByRows: ReadonlySet<string> = new Set(['granted', 'leaves', 'released']);

/**
 * Returns the commands that the clients in the diagram sent. The command trace does not name the client, so each
 * command is matched to its client by the lock token.
 */
export function traceMoments(source: DiagramSource, context: CheckContext, scene: DiagramSpan): DiagramMoment[] {
  const steps = source.trace.filter((step) => step.atNs <= scene.toNs && isOfKey(step, scene.key));
  const owners = ownersOf(steps, source, context, scene);
  const owned = steps.filter((step) => step.atNs >= scene.fromNs && owners.has(step.token));
  const moment = ({ atNs, token, what }: TraceStep): DiagramMoment => {
    return { atNs, event: 'step', contender: owners.get(token)!, text: what };
  };
  return [
    ...owned.filter(({ node, what }) => node === null && !describedByRows.has(what)).map(moment),
    ...groupCommands(owned.filter(({ node }) => node !== null)).map(({ first, answers }) => ({
      ...moment(first),
      answers,
    })),
  ];
}

/**
 * Returns whether a traced command belongs to the lock with the given number. The lock number is the last number in the
 * command's key. A key without a number matches every lock.
 */
function isOfKey({ key }: TraceStep, number: number): boolean {
  const digits = /(\d+)\D*$/.exec(key);
  return digits === null || Number(digits[1]) === number;
}

function ownersOf(
  steps: readonly TraceStep[],
  source: DiagramSource,
  context: CheckContext,
  scene: DiagramSpan,
): ReadonlyMap<string, number> {
  const owners = new Map<string, number>();
  const granted = steps.filter(isGranted);
  for (const section of source.sections(scene)) {
    if (!scene.contenders.includes(section.contender)) continue;
    const free = granted.filter(({ token }) => !owners.has(token));
    const token = tokenOf(free, context, section);
    if (token !== null) owners.set(token, section.contender);
  }
  return owners;
}

/**
 * Returns when the contender sent its first command to get the lock. If this command was not recorded, returns when the
 * contender got the lock.
 */
export function beganNs({ trace }: DiagramSource, context: CheckContext, section: HoldingPeriod): number {
  const steps = trace.filter((step) => isOfKey(step, section.key));
  const token = tokenOf(steps.filter(isGranted), context, section);
  const first = steps.find((step) => step.token === token)?.atNs ?? Infinity;
  return Math.min(section.enterNs, first);
}

function isGranted({ node, what }: TraceStep): boolean {
  return node === null && what === 'granted';
}

/**
 * Returns the lock token of a holder. Reads the token from the command trace, at the grant that is closest in time.
 * Returns null if no grant is within `linkLimitNs`.
 */
function tokenOf(granted: readonly TraceStep[], context: CheckContext, section: HoldingPeriod): string | null {
  const worker = context.workerOf(section.contender);
  const distanceNs = ({ atNs }: TraceStep): number => Math.abs(atNs - section.enterNs);
  const near = granted.filter((step) => (worker === null || step.worker === worker) && distanceNs(step) <= linkLimitNs);
  return near.sort((a, b) => distanceNs(a) - distanceNs(b)).at(0)?.token ?? null;
}

interface CommandGroup {
  readonly first: TraceStep;
  readonly answers: Map<number, string | null>;
}

/**
 * Redlock sends the same command to several servers. Combines these commands into one group, because the diagram shows
 * them as one event.
 */
function groupCommands(steps: readonly TraceStep[]): CommandGroup[] {
  const all: CommandGroup[] = [];
  const latest = new Map<string, CommandGroup>();
  for (const step of steps) {
    const [name, node] = [`${step.token} ${step.what}`, step.node!];
    let group = latest.get(name);
    if (group === undefined || (step.answer === null && group.answers.has(node))) {
      latest.set(name, (group = { first: step, answers: new Map() }));
      all.push(group);
    }
    group.answers.set(node, step.answer);
  }
  return all;
}
