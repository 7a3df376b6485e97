/**
 * Checks the fencing tokens. A fencing token is a number that grows with every grant of a lock. The rules are:
 * - Each holder has its own token.
 * - Later holders have larger tokens.
 * - The storage refuses writes with an outdated token.
 */
import {
  resourceOps,
  type Check,
  type CheckContext,
  type CountEvidence,
  type GrantRows,
  type History,
  type ResourceEvidence,
  type ResourceRows,
} from '../../contract/index.js';
import type { HoldingPeriod } from './shared/overlaps.js';
import { findRefusal, type Refusal } from './shared/refusals.js';
import {
  diagramOfGrants,
  EntryCounts,
  resourceEvidence,
  sameGrant,
  SectionFinder,
} from './shared/resource-operations.js';
import { because, evaluated, recordsMissing, sinceOpeningMs, undecided, counted } from './shared/verdict.js';

const maxEvidence = 3;

interface Problem {
  readonly what: ResourceEvidence['what'];
  readonly operation: number;
  /**
   * Row index of a second operation that conflicts with `operation`. For example, both may have the same fencing token.
   * Null if there is none.
   */
  readonly other: number | null;
  /**
   * Time at which the holder got the lock. If this field is missing, the report shows the time of the operation
   * instead.
   */
  readonly enterNs?: number;
}

export default {
  name: 'fencing-order',
  help: 'each new holder receives a higher fencing token, and writes with a stale token are rejected',
  open(history, context) {
    if (context.claims.fences !== true || history.resource?.kind !== 'server') return null;
    const { rows } = history.resource;
    const firsts = firstOperations(rows);
    const growth = new TokenGrowth(rows, firsts);
    // In the mode `unique`, the storage refuses duplicate work and ignores fencing tokens. Its refusals therefore do
    // not prove that fencing works.
    const refusal = context.fencing === 'unique' ? null : findRefusal(rows);
    const grantsToDraw = new SectionFinder(rows, refusal === null ? [] : [refusal.newer, refusal.refused]);
    return {
      rows: (block) => {
        growth.rows(block);
        grantsToDraw.rows(block);
      },
      close: () => {
        const tokens = [...findMissingAndShared(rows, firsts), ...growth.found];
        const { writes, oldReads } = findOldWrites(rows);
        const problems = [...tokens, ...writes];
        const wrong = new Set(problems.map(({ operation }) => `${rows.contender[operation]} ${rows.grant[operation]}`));
        const missing = wrong.size === 0 ? recordsMissing(history) : null;
        if (missing !== null) return undecided(this.name, true, missing);
        if (firsts.length === 0) return undecided(this.name, true, because('no-tokens'));
        const isPromised = wrong.size === 0 || tokens.length > 0;
        const evidence = [
          ...describe(history, context, rows, problems),
          ...(refusal === null || wrong.size > 0
            ? []
            : [describeRefusal(history, context, rows, refusal, grantsToDraw.found)]),
          ...oldReads,
        ];
        return evaluated(this.name, isPromised, wrong.size, firsts.length, evidence);
      },
    };
  },
} satisfies Check;

function describe(
  history: History,
  context: CheckContext,
  rows: ResourceRows,
  problems: readonly Problem[],
): ResourceEvidence[] {
  const counts = new Map<string, number>();
  return problems.flatMap(({ what, operation, other, enterNs }) => {
    counts.set(what, (counts.get(what) ?? 0) + 1);
    if (counts.get(what)! > maxEvidence) return [];
    const evidence = resourceEvidence({ what }, history, context, rows, operation, other);
    if (enterNs === undefined) return evidence;
    return { ...evidence, operation: { ...evidence.operation, atMs: sinceOpeningMs(history, enterNs) } };
  });
}

function describeRefusal(
  history: History,
  context: CheckContext,
  rows: ResourceRows,
  { refused, newer }: Refusal,
  entries: readonly HoldingPeriod[],
): ResourceEvidence {
  const diagram = diagramOfGrants(history, context, rows, [newer, refused], entries, true);
  const what = rows.op[refused] === resourceOps.refusedWrite ? 'refused-write' : 'refused-read';
  return resourceEvidence({ what, diagram }, history, context, rows, refused, newer);
}

function firstOperations(rows: ResourceRows): number[] {
  const lastGrant = new Map<number, number>();
  const firsts: number[] = [];
  for (let row = 0; row < rows.count; row += 1) {
    if (rows.grant[row] <= (lastGrant.get(rows.contender[row]) ?? -1)) continue;
    lastGrant.set(rows.contender[row], rows.grant[row]);
    firsts.push(row);
  }
  return firsts;
}

function findMissingAndShared(rows: ResourceRows, firsts: readonly number[]): Problem[] {
  const owners = new Map<string, number>();
  return firsts.flatMap((operation): Problem[] => {
    if (rows.fence[operation] < 0n) return [{ what: 'no-token', operation, other: null }];
    const token = `${rows.key[operation]} ${rows.fence[operation]}`;
    const other = owners.get(token);
    if (other !== undefined) return [{ what: 'shared-token', operation, other }];
    owners.set(token, operation);
    return [];
  });
}

interface Holder {
  readonly operation: number;
  readonly endNs: number;
}

/**
 * Finds holders whose fencing token is smaller than the token of an earlier holder. Ignores holders that had the lock
 * at the same time, because neither of them was first.
 */
class TokenGrowth {
  readonly found: Problem[] = [];
  readonly #entries = new EntryCounts();
  /**
   * Maps each client to a list of row indices, with one entry per grant: the first storage operation of that grant.
   * `at` is the current position in the list.
   */
  readonly #next = new Map<number, { readonly firsts: number[]; at: number }>();
  /** Maps each lock to the row of the operation with the largest fencing token so far. Only earlier holders count. */
  readonly #highest = new Map<number, number>();
  readonly #inside = new Map<number, Holder[]>();

  constructor(
    private readonly operations: ResourceRows,
    firsts: readonly number[],
  ) {
    for (const row of firsts) {
      if (operations.fence[row] < 0n) continue;
      this.#next.getOrInsert(operations.contender[row], { firsts: [], at: 0 }).firsts.push(row);
    }
  }

  rows(block: GrantRows): void {
    for (let row = 0; row < block.count; row += 1) {
      const operation = this.#operationOf(block.contender[row], this.#entries.next(block, row));
      if (operation !== null && this.operations.key[operation] === block.key[row]) this.#compare(block, row, operation);
    }
  }

  #operationOf(contender: number, grant: number): number | null {
    const own = this.#next.get(contender);
    if (grant < 0 || own === undefined) return null;
    while (own.at < own.firsts.length && this.operations.grant[own.firsts[own.at]] < grant) own.at += 1;
    const operation = own.firsts.at(own.at);
    return operation !== undefined && this.operations.grant[operation] === grant ? operation : null;
  }

  #compare(block: GrantRows, row: number, operation: number): void {
    const { fence } = this.operations;
    const key = block.key[row];
    const enterNs = block.enterNs[row];
    const inside = this.#inside.get(key) ?? [];
    let highest = this.#highest.get(key) ?? -1;
    for (const one of inside)
      if (one.endNs <= enterNs && (highest < 0 || fence[one.operation] > fence[highest])) highest = one.operation;
    if (highest >= 0) this.#highest.set(key, highest);
    if (highest >= 0 && block.validUntilNs[row] > enterNs && fence[operation] < fence[highest])
      this.found.push({ what: 'token-fell', operation, other: highest, enterNs });
    const endNs = Math.min(block.leaveNs[row], block.validUntilNs[row]);
    this.#inside.set(key, [...inside.filter((one) => one.endNs > enterNs), { operation, endNs }]);
  }
}

/**
 * Finds accepted writes whose fencing token is smaller than the token of an earlier write. Reads with an old token are
 * counted, but they are not errors.
 */
function findOldWrites(rows: ResourceRows): {
  readonly writes: readonly Problem[];
  readonly oldReads: readonly CountEvidence[];
} {
  const highest = new Map<number, number>();
  const writes: Problem[] = [];
  let seen = 0;
  for (let row = 0; row < rows.count; row += 1) {
    const op = rows.op[row];
    if (op !== resourceOps.read && op !== resourceOps.write) continue;
    const before = highest.get(rows.key[row]);
    const isOlder = before !== undefined && rows.fence[row] < rows.fence[before] && !sameGrant(rows, row, before);
    if (op === resourceOps.read) seen += isOlder ? 1 : 0;
    else if (isOlder) writes.push({ what: 'old-token', operation: row, other: before });
    else highest.set(rows.key[row], row);
  }
  return {
    writes,
    oldReads: seen === 0 ? [] : [counted('reads-with-old-token', seen, 0)],
  };
}
