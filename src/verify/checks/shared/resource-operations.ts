/**
 * Analyses the reads and writes of the data that the lock protects. Needs no clock, because these operations are
 * recorded in the order of their execution.
 */
import {
  resourceOps,
  rowFlags,
  type CheckContext,
  type Diagram,
  type GrantRows,
  type History,
  type ResourceEvidence,
  type ResourceHistory,
  type ResourceOperation,
  type ResourceRows,
} from '../../../contract/index.js';
import { diagramOf } from './diagram.js';
import { sectionOf, type HoldingPeriod } from './overlaps.js';
import { type DiagramSource, beganNs } from './diagram-source.js';
import { sinceOpeningMs } from './verdict.js';

/**
 * Row indices of two writes of the same value to the same item. Each holder reads the item and writes a new value, so a
 * repeated value means that two holders overlapped.
 */
interface Repeated {
  readonly first: number;
  readonly again: number;
}

export interface WritesSeen {
  readonly accepted: number;
  readonly repeated: readonly Repeated[];
  /** For each write, the row index of the previous write to the same item, or -1 if there is none. */
  readonly previous: Int32Array;
}

const seen = new WeakMap<ResourceRows, WritesSeen>();

/**
 * Counts the accepted writes, and finds values that were written twice. The result is cached, because several checks
 * need it.
 */
export function writesSeen(rows: ResourceRows): WritesSeen {
  return seen.getOrInsertComputed(rows, findRepeated);
}

function findRepeated(rows: ResourceRows): WritesSeen {
  const order = new Uint32Array(rows.count);
  let accepted = 0;
  for (let row = 0; row < rows.count; row += 1) if (rows.op[row] === resourceOps.write) order[accepted++] = row;
  const { key, item, value } = rows;
  const writes = order.subarray(0, accepted);
  const previous = new Int32Array(rows.count).fill(-1);
  const latest = new Map<string, number>();
  for (const row of writes) {
    const place = `${key[row]} ${item[row]}`;
    previous[row] = latest.get(place) ?? -1;
    latest.set(place, row);
  }
  writes.sort((a, b) => key[a] - key[b] || item[a] - item[b] || value[a] - value[b] || a - b);
  const repeated: Repeated[] = [];
  let first = -1;
  for (const row of writes) {
    const same = first >= 0 && key[row] === key[first] && item[row] === item[first] && value[row] === value[first];
    if (same) repeated.push({ first, again: row });
    else first = row;
  }
  return { accepted, repeated: repeated.sort((a, b) => a.again - b.again), previous };
}

/**
 * Counts the lost updates, or the values that were written twice. One stale write can set a counter back, so that later
 * holders repeat many values. Only the stale write counts, because the later holders behaved correctly.
 */
export function countHarm(resource: ResourceHistory | null): number {
  if (resource === null) return 0;
  if (resource.kind === 'memory')
    return resource.believed.reduce((sum, count, key) => sum + Math.abs(count - resource.found[key]), 0);
  const { rows } = resource;
  const { repeated, previous } = writesSeen(rows);
  const harmful = new Set<number>();
  for (const { again } of repeated) {
    const before = previous[again];
    const continues = before >= 0 && rows.value[again] === rows.value[before] + 1;
    if (!continues || (harmful.has(before) && sameGrant(rows, before, again))) harmful.add(again);
  }
  return harmful.size;
}

/** Returns how many operations the storage refused, because their fencing token was too old. */
export function countRefused(resource: ResourceHistory | null): number {
  if (resource?.kind !== 'server') return 0;
  const { op, count } = resource.rows;
  return op.subarray(0, count).filter(refused).length;
}

export function refused(op: number): boolean {
  return op === resourceOps.refusedRead || op === resourceOps.refusedWrite;
}

export function sameGrant(rows: ResourceRows, a: number, b: number): boolean {
  return rows.contender[a] === rows.contender[b] && rows.grant[a] === rows.grant[b];
}

type Found = Pick<ResourceEvidence, 'what'> & Partial<Pick<ResourceEvidence, 'harm' | 'diagram'>>;

export function resourceEvidence(
  { what, harm = null, diagram = null }: Found,
  history: Pick<History, 'windowNs'>,
  { contenderNames }: Pick<CheckContext, 'contenderNames'>,
  rows: ResourceRows,
  operation: number,
  other: number | null,
): ResourceEvidence {
  const described = (row: number): ResourceOperation => ({
    contender: contenderNames(rows.contender[row]),
    grant: rows.grant[row],
    atMs: sinceOpeningMs(history, rows.atNs[row]),
    item: rows.item[row],
    value: Number.isNaN(rows.value[row]) ? null : rows.value[row],
    token: rows.fence[row] < 0n ? null : String(rows.fence[row]),
  });
  const [key, operations] = [rows.key[operation], { operation: described(operation) }];
  return { kind: 'resource', what, key, ...operations, other: other === null ? null : described(other), harm, diagram };
}

interface GrantOf {
  readonly contender: number;
  readonly grant: number;
  readonly fence: bigint;
}

/**
 * Maps storage operations to the periods in which their clients held the lock. An operation records only a sequence
 * number, such as "this client's third grant". This class counts each client's grants to find the right one.
 */
export class SectionFinder {
  readonly found: HoldingPeriod[] = [];
  readonly #wanted: readonly GrantOf[];
  readonly #entries = new EntryCounts();

  constructor(rows: ResourceRows, operations: readonly number[]) {
    this.#wanted = operations.map((row) => {
      return { contender: rows.contender[row], grant: rows.grant[row], fence: rows.fence[row] };
    });
  }

  rows(block: GrantRows): void {
    if (this.#wanted.length === 0) return;
    for (let row = 0; row < block.count; row += 1) {
      const grant = this.#entries.next(block, row);
      const contender = block.contender[row];
      const wanted = this.#wanted.find((one) => one.contender === contender && one.grant === grant);
      if (wanted === undefined) continue;
      this.found.push({ ...sectionOf(block, row), ...(wanted.fence < 0n ? {} : { fence: wanted.fence }) });
    }
  }
}

export class EntryCounts {
  readonly #counts = new Uint32Array(2 ** 16);

  /**
   * Returns the sequence number of a grant. Each client's grants are numbered from 0. Returns -1 if the servers did not
   * answer the request for the lock.
   */
  next({ flags, contender }: GrantRows, row: number): number {
    if ((flags[row] & rowFlags.unknown) !== 0) return -1;
    const count = this.#counts[contender[row]];
    this.#counts[contender[row]] = count + 1;
    return count;
  }
}

/**
 * Creates a diagram of two conflicting storage operations. The diagram starts at the earlier client's lock request.
 * @param entries The periods in which the two clients held the lock, if known.
 * @param isShort If true, omits the clients' other operations and the commands to the lock servers.
 */
export function diagramOfGrants(
  history: History,
  context: CheckContext,
  rows: ResourceRows,
  [a, b]: readonly [number, number],
  entries: readonly HoldingPeriod[],
  isShort = false,
): Diagram {
  const to = Math.max(a, b);
  const operations: number[] = [];
  const otherGrants = new Set<string>();
  for (let row = 0; row <= to; row += 1) {
    if (sameGrant(rows, row, a) || sameGrant(rows, row, b)) operations.push(row);
    else if (operations.length > 0 && rows.key[row] === rows.key[to])
      otherGrants.add(`${rows.contender[row]} ${rows.grant[row]}`);
  }
  const shown = isShort ? operations.filter((row) => row === a || row === b) : operations;
  const source: DiagramSource = {
    ...history,
    sections: ({ key, fromNs, toNs }) =>
      entries.filter((one) => one.key === key && one.enterNs <= toNs && one.leaveNs >= fromNs),
    resource: { kind: 'server', rows: pickOperations(rows, shown) },
    trace: isShort ? history.trace.filter(({ node }) => node === null) : history.trace,
  };
  const scene = {
    key: rows.key[to],
    fromNs: Math.min(
      ...entries.map((section) => beganNs(source, context, section)),
      ...operations.map((row) => rows.atNs[row]),
    ),
    toNs: rows.atNs[to],
    // The client that used the storage first gets the left column.
    contenders: [...new Set(operations.map((row) => rows.contender[row]))],
  };
  return diagramOf(source, context, scene, otherGrants.size);
}

function pickOperations(rows: ResourceRows, at: readonly number[]): ResourceRows {
  return {
    count: at.length,
    atNs: Float64Array.from(at, (row) => rows.atNs[row]),
    key: Uint32Array.from(at, (row) => rows.key[row]),
    contender: Uint16Array.from(at, (row) => rows.contender[row]),
    grant: Uint32Array.from(at, (row) => rows.grant[row]),
    op: Uint8Array.from(at, (row) => rows.op[row]),
    item: Float64Array.from(at, (row) => rows.item[row]),
    value: Float64Array.from(at, (row) => rows.value[row]),
    fence: BigInt64Array.from(at, (row) => rows.fence[row]),
  };
}
