/** Tests that verdicts do not depend on how a history is divided into blocks. */
import { beforeAll, describe, expect, it } from 'vitest';
import { listPlugins } from '../../user-code/plugins.js';
import { seededRandom, type Random } from '../../base/random.js';
import {
  rowFlags,
  type Check,
  type GrantHistory,
  type GrantRows,
  type History,
  type Wait,
} from '../../contract/index.js';
import { openGrants } from '../../measure/record/grant-files.js';
import { Chunk, type Row } from '../../measure/record/chunks.js';
import { allRows, grantsInMemory } from '../../measure/record/testing.js';
import { evaluateHistory } from './shared/run-checks.js';
import { OverlapSweep } from './shared/overlaps.js';
import { bruteForceGap, bruteForceOverlaps } from './brute-force.testing.js';
import { GapFinder } from './shared/gaps.js';
import { arrived, context, historyOf, type Arrival } from './testing.js';

const openNs = 5_000e6;
const workers = 3;
const seeds = Array.from({ length: 75 }, (_, seed) => seed + 1);

const pick = (random: Random, below: number): number => Math.floor(random() * below);

/**
 * Returns random grants with many overlaps and many equal times. Only the start times are unique, because grants at the
 * same time have no defined order.
 */
function randomRows(random: Random): Row[] {
  const ns = (ms: number): number => openNs + ms * 1e6;
  const enters = new Set(Array.from({ length: 1 + pick(random, 40) }, () => pick(random, 6000)));
  return [...enters].map((enter, n) => {
    const unknown = random() < 0.05;
    const hold = unknown ? 0 : random() < 0.1 ? 5000 : pick(random, 30);
    const valid = unknown ? 0 : random() < 0.1 ? Infinity : pick(random, 60);
    const others = ['lateGrant', 'releaseLost', 'open', 'extended', 'lost'] as const;
    const flags = others.reduce((sum, name) => (random() < 0.04 ? sum | rowFlags[name] : sum), 0);
    return {
      enterNs: ns(enter),
      leaveNs: ns(enter + hold),
      validUntilNs: ns(enter + valid),
      sendDelayNs: 0,
      acquireNs: random() < 0.2 ? pick(random, 5000) * 1e6 : 0,
      releaseNs: 1e6,
      key: pick(random, 3),
      contender: n % 12,
      flags: unknown ? rowFlags.unknown : flags,
    };
  });
}

/** Serves for all blocks, because allocating thousands of them keeps the garbage collector busy. */
const chunk = new Chunk();

/** `sizeOf` returns the number of rows in each block. */
function encode(rows: readonly Row[], sizeOf: () => number, groupRows: number): GrantHistory {
  const sources = Array.from({ length: workers }, (_, worker) => {
    const own = rows.filter(({ contender }) => contender % workers === worker);
    own.sort((a, b) => a.leaveNs + a.releaseNs - (b.leaveNs + b.releaseNs));
    const parts: Uint8Array[] = [];
    for (let at = 0; at < own.length;) {
      const size = sizeOf();
      chunk.count = 0;
      for (const row of own.slice(at, at + size)) chunk.add(row);
      at += size;
      const lowestLaterNs = own.slice(at).reduce((ns, { enterNs }) => Math.min(ns, enterNs), 2 ** 50);
      parts.push(chunk.seal(worker, lowestLaterNs).slice());
    }
    return { name: `worker ${worker}`, from: new Uint8Array(Buffer.concat(parts)) };
  });
  const { grants, cut } = openGrants(sources, () => {}, groupRows);
  expect(cut).toEqual([]);
  return grants;
}

function randomOperations(random: Random): Arrival[] {
  return Array.from({ length: pick(random, 30) }, (_, at) => ({
    at: at * 10,
    contender: pick(random, 12),
    grant: pick(random, 3),
    op: random() < 0.5 ? 'read' : 'write',
    value: pick(random, 20),
    key: pick(random, 3),
    fence: pick(random, 10),
  }));
}

const randomWaits = (random: Random): Wait[] =>
  Array.from({ length: pick(random, 4) }, () => {
    const sinceNs = openNs + pick(random, 5000) * 1e6;
    return { key: pick(random, 4), sinceNs, untilNs: sinceNs + pick(random, 5000) * 1e6 };
  });

function cases(seed: number): { whole: GrantRows; encodings: readonly GrantHistory[]; more: Partial<History> } {
  const random = seededRandom(seed, 'history');
  const rows = randomRows(random);
  const encodings = [
    encode(rows, () => rows.length, rows.length),
    encode(rows, () => 1, 1),
    encode(rows, () => 1, 2),
    encode(rows, () => 1 + pick(random, 5), 5),
    encode(rows, () => 1 + pick(random, 5), 1000),
    encode(rows, () => 1 + pick(random, 30), 8),
  ];
  const resource = random() < 0.5 ? null : arrived(randomOperations(random));
  const windowNs = [openNs, openNs + 7000e6] as const;
  return {
    whole: [...grantsInMemory(allRows(encodings[0])).blocks()][0],
    encodings,
    more: { resource, windowNs, waits: randomWaits(random) },
  };
}

describe.each(seeds)('history %i', (seed) => {
  let whole: GrantRows;
  let encodings: readonly GrantHistory[];
  let more: Partial<History>;
  let checks: readonly Check[] = [];
  beforeAll(async () => {
    ({ whole, encodings, more } = cases(seed));
    checks = await listPlugins<Check>('check');
  });

  it('has the same rows in the same order in every encoding', () => {
    const describeRows = ({ count, ...columns }: GrantRows): string[] =>
      Array.from({ length: count }, (_, row) =>
        Object.values(columns)
          .map((column) => column[row])
          .join(' '),
      );
    for (const encoding of encodings) {
      const rows = allRows(encoding);
      expect([...rows.enterNs]).toEqual([...whole.enterNs]);
      expect(describeRows(rows).sort()).toEqual(describeRows(whole).sort());
      for (const [fromMs, toMs] of [
        [0, 500],
        [1000, 1100],
        [0, 7000],
      ] as const) {
        const [fromNs, toNs] = [openNs + fromMs * 1e6, openNs + toMs * 1e6];
        const found = describeRows(encoding.during(1, fromNs, toNs)).sort();
        expect(found).toEqual(describeRows(grantsInMemory(whole).during(1, fromNs, toNs)).sort());
      }
    }
  });

  it('gets the same verdicts and evidence in every encoding', () => {
    const verdicts = encodings.map((rows) =>
      evaluateHistory(checks, historyOf([], { ...more, rows }), {
        ...context,
        claims: { ...context.claims, fences: true },
      }),
    );
    for (const other of verdicts) expect(other).toEqual(verdicts[0]);
  });

  it('has the violations that a comparison of all pairs finds', () => {
    for (const encoding of encodings) {
      const sweep = new OverlapSweep(encoding.keys);
      for (const block of encoding.blocks()) sweep.rows(block);
      const { brokenLeases, overstays } = sweep;
      expect({ brokenLeases, overstays }).toEqual(bruteForceOverlaps(allRows(encoding)));
    }
  });

  it('has the longest gap that a comparison of all pairs finds', () => {
    const waits = more.waits!;
    for (const rows of encodings) {
      for (const [boundMs, within] of [
        [100, [openNs, openNs + 7000e6]],
        [1000, [openNs + 1000e6, openNs + 4000e6]],
      ] as const) {
        const watch = new GapFinder(historyOf([], { rows, waits }), { leastNs: boundMs * 1e6, windowNs: within });
        for (const block of rows.blocks()) watch.rows(block);
        watch.close();
        const { fromNs, toNs } = watch.longest ?? { fromNs: 0, toNs: 0 };
        expect(toNs - fromNs).toBe(bruteForceGap(allRows(rows), waits, boundMs * 1e6, within));
      }
    }
  });
});
