/** Creates the data for a sequence diagram. The diagram shows the steps that led to a violation of one lock. */
import {
  duringLimit,
  resourceOps,
  rowFlags,
  type CheckContext,
  type Diagram,
  type Moment,
} from '../../../contract/index.js';
import { releasedNs, type Overlap } from './overlaps.js';
import {
  answerNs,
  findWrongRelease,
  type DiagramSpan,
  type DiagramMoment,
  type DiagramSource,
  beganNs,
  traceMoments,
} from './diagram-source.js';
import { sinceOpeningMs, spanMs } from './verdict.js';

const refusal = 'refused';
const momentsLimit = 15;
const contendersLimit = 4;
/** The diagram merges the events "holder stops" and "lease ends" if they are less than this time apart. */
const sameTimeNs = 10_000;

const operationWords: Readonly<Record<number, { readonly text: string; readonly answer: string }>> = {
  [resourceOps.read]: { text: 'reads', answer: 'OK' },
  [resourceOps.write]: { text: 'writes', answer: 'OK' },
  [resourceOps.refusedRead]: { text: 'tries to read', answer: refusal },
  [resourceOps.refusedWrite]: { text: 'tries to write', answer: refusal },
};
/**
 * The diagram column for the process that stores the protected data. Its index is -1, because it is not a lock server.
 */
const storage = { name: 'storage', node: -1 };

export function overlapDiagram(source: DiagramSource, context: CheckContext, overlap: Overlap): Diagram {
  const { inside, entering } = overlap;
  const releasedBy = findWrongRelease(source, overlap);
  const beganAtNs = [inside, entering].map((one) => beganNs(source, context, one));
  const span = {
    key: inside.key,
    fromNs: Math.min(...beganAtNs, ...(releasedBy === null ? [] : [releasedBy.leaveNs - 1])),
    toNs: entering.enterNs,
  };
  const others = source.sections(span).filter(({ enterNs }) => enterNs >= inside.enterNs);
  const everybody = [inside, ...(releasedBy === null ? [] : [releasedBy]), entering, ...others].map(
    ({ contender }) => contender,
  );
  const contenders = [...new Set(everybody)].slice(0, contendersLimit);
  const hidden = others.filter(({ contender }) => !contenders.includes(contender)).length;
  return diagramOf(source, context, { ...span, contenders }, others.length < duringLimit - 1 ? hidden : null);
}

export function diagramOf(
  source: DiagramSource,
  context: CheckContext,
  requested: DiagramSpan,
  otherGrants: Diagram['otherGrants'] = 0,
): Diagram {
  const scene = withEntries(source, requested);
  const all = momentsOf(source, context, scene);
  const moments = shorten(all);
  const promotions = source.faults.flatMap(({ steps, clients }) =>
    steps.filter(({ isPromoted }) => isPromoted).map((step) => ({ ...step, isolated: clients })),
  );
  const nameOf = (node: number, { atNs, contender }: Pick<DiagramMoment, 'atNs' | 'contender'>): string => {
    if (node === storage.node) return storage.name;
    // After a failover, the new primary answers at the address of the old one, except for an isolated worker.
    const worker = contender === null ? '' : `worker ${context.workerOf(contender)}`;
    const promoted = promotions.findLast(
      ({ atMs, isolated }) => node === 0 && source.windowNs[0] + atMs * 1e6 <= atNs && !isolated.includes(worker),
    );
    return promoted?.server ?? context.nodeNames.at(node) ?? `server ${node + 1}`;
  };
  const names = new Set(
    moments.flatMap(({ atNs, contender, answers, hit }) => [
      ...[...(answers?.keys() ?? [])].sort((a, b) => a - b).map((node) => nameOf(node, { atNs, contender })),
      ...(hit ?? []),
    ]),
  );
  const order = [...context.nodeNames, storage.name];
  const servers = [...names].sort((a, b) => order.indexOf(a) - order.indexOf(b));
  return {
    contenders: scene.contenders.map(context.contenderNames),
    servers,
    moments: moments.map(({ atNs, contender, answers, hit, ...moment }) => ({
      ...moment,
      atMs: sinceOpeningMs(source, atNs),
      contender: contender === null ? null : scene.contenders.indexOf(contender),
      answers: [...(answers ?? [])].map(([node, answer]) => ({
        server: servers.indexOf(nameOf(node, { atNs, contender })),
        answer,
      })),
      hit: (hit ?? []).map((name) => servers.indexOf(name)),
    })),
    holders: source.sections(scene).flatMap(({ contender, enterNs, leaveNs, validUntilNs }) => {
      if (!scene.contenders.includes(contender)) return [];
      return {
        contender: scene.contenders.indexOf(contender),
        fromMs: sinceOpeningMs(source, enterNs),
        untilMs: sinceOpeningMs(source, leaveNs),
        validUntilMs: spanMs(source.windowNs[0], validUntilNs),
      };
    }),
    leftOut: all.length - moments.length,
    otherGrants,
  };
}

/** Extends the diagram into the past, so that it shows when the initial holders got the lock. */
function withEntries(source: DiagramSource, scene: DiagramSpan): DiagramSpan {
  const entriesNs = source
    .sections({ ...scene, toNs: scene.fromNs })
    .filter(({ contender, leaveNs }) => scene.contenders.includes(contender) && leaveNs > scene.fromNs)
    .map(({ enterNs }) => enterNs);
  return { ...scene, fromNs: Math.min(scene.fromNs, ...entriesNs) };
}

function momentsOf(source: DiagramSource, context: CheckContext, scene: DiagramSpan): DiagramMoment[] {
  const moments = [
    ...holderMoments(source, scene),
    ...traceMoments(source, context, scene),
    ...resourceMoments(source, scene),
    ...faultMoments(source, scene),
  ];
  return moments.sort((a, b) => a.atNs - b.atNs);
}

/** Decides which events to drop if a diagram is too long. Events that match an earlier filter are dropped first. */
const importance: readonly ((moment: DiagramMoment) => boolean)[] = [
  ({ event, answers }) => event === 'step' && answers === undefined,
  ({ event }) => event === 'step',
  () => true,
];

/** If a diagram has too many events, removes some from the middle. The first and the last event always remain. */
function shorten(moments: readonly DiagramMoment[]): readonly DiagramMoment[] {
  let kept = [...moments];
  for (const isDroppable of importance) {
    while (kept.length > momentsLimit) {
      const middle = (kept.length - 1) / 2;
      const found = kept
        .map((moment, at) => ({ moment, at }))
        .filter(({ moment, at }) => isDroppable(moment) && at > 0 && at < kept.length - 1)
        .sort((a, b) => Math.abs(a.at - middle) - Math.abs(b.at - middle))
        .at(0);
      if (found === undefined) break;
      kept = kept.filter((moment) => moment !== found.moment);
    }
  }
  return kept;
}

/** If a release takes longer than this time, the request probably reached the server late. */
const lateReleaseNs = 20e6;

function holderMoments(source: DiagramSource, scene: DiagramSpan): DiagramMoment[] {
  return source.sections(scene).flatMap((section) => {
    const { contender, enterNs, leaveNs, validUntilNs, flags, fence } = section;
    if (!scene.contenders.includes(contender)) return [];
    const moment = (atNs: number, event: Moment['event'], text = ''): DiagramMoment[] =>
      atNs < scene.fromNs || atNs > scene.toNs ? [] : [{ atNs, event, contender, text }];
    const endNs = releasedNs(section);
    // The tolerance `answerNs` includes a release whose reply arrives just after the end of the diagram.
    const isReleasedLate = endNs > validUntilNs && endNs - leaveNs > lateReleaseNs && endNs <= scene.toNs + answerNs;
    const leavesWithLease = Math.abs(leaveNs - validUntilNs) < sameTimeNs;
    return [
      ...moment(enterNs, 'enter', fence === undefined ? '' : `token ${fence}`),
      ...(validUntilNs > enterNs && validUntilNs < leaveNs && !leavesWithLease
        ? moment(validUntilNs, 'lease-end')
        : []),
      ...(leaveNs > enterNs && (flags & rowFlags.open) === 0
        ? moment(leaveNs, leavesWithLease ? 'lease-end' : 'leave')
        : []),
      ...(isReleasedLate
        ? moment(Math.min(endNs, scene.toNs - 1), 'step').map((moment) => ({
            ...moment,
            text: 'releases the lock after its lease has expired',
          }))
        : []),
    ];
  });
}

function resourceMoments({ resource }: DiagramSource, scene: DiagramSpan): DiagramMoment[] {
  if (resource?.kind !== 'server') return [];
  const { rows } = resource;
  const moments: DiagramMoment[] = [];
  // The diagram shows the storage's replies only if at least one of them is a refusal.
  const hasRefusals = rows.op.some((op) => operationWords[op].answer === refusal);
  for (let row = 0; row < rows.count; row += 1) {
    const [atNs, contender] = [rows.atNs[row], rows.contender[row]];
    if (rows.key[row] !== scene.key || atNs < scene.fromNs || atNs > scene.toNs) continue;
    if (!scene.contenders.includes(contender)) continue;
    const item = rows.item[row] === 0 ? '' : ` (item ${rows.item[row]})`;
    const token = rows.fence[row] < 0n ? '' : `, token ${rows.fence[row]}`;
    const value = Number.isNaN(rows.value[row]) ? '' : ` ${rows.value[row]}`;
    const { text, answer } = operationWords[rows.op[row]];
    moments.push({
      atNs,
      event: 'step',
      contender,
      text: `${text}${value}${item}${token}`,
      ...(hasRefusals ? { answers: new Map([[storage.node, answer]]) } : {}),
    });
  }
  return moments;
}

function faultMoments(source: DiagramSource, { fromNs, toNs }: DiagramSpan): DiagramMoment[] {
  const atNs = (fromOpeningMs: number): number => source.windowNs[0] + fromOpeningMs * 1e6;
  return source.faults.flatMap(({ name, servers, what, startedMs, healedMs, effective, steps }) => {
    if (startedMs === null || atNs(startedMs) > toNs) return [];
    const healedNs = healedMs === null ? Infinity : atNs(healedMs);
    if (healedNs < fromNs) return [];
    const fault = { event: 'fault', fault: name, contender: null, hit: servers } as const;
    if (steps.length > 0)
      return steps.map((step): DiagramMoment => {
        return {
          ...fault,
          atNs: atNs(step.atMs),
          text: step.what,
          hit: step.server === null || step.isPromoted ? [] : [step.server],
        };
      });
    const began = { ...fault, atNs: atNs(startedMs), text: effective ? what : `${what} (without effect)` };
    if (healedNs > toNs || healedMs === startedMs) return [began];
    return [began, { event: 'healed', contender: null, hit: servers, atNs: healedNs, text: name }];
  });
}
