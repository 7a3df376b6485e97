/** Tests the memory use. src/verify/checks/streaming.test.ts tests the order of the rows. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { Chunk, rowsPerChunk, type Row } from './chunks.js';
import { findPlaces } from './chunk-places.js';
import { openGrants } from './grant-files.js';
import { allRows } from './testing.js';
import { LateRows, inOrder, scanGroups } from './worker-rows.js';

const row = (enterNs: number, leaveNs = enterNs + 10): Row => {
  const times = { enterNs, leaveNs, validUntilNs: leaveNs, sendDelayNs: 0, acquireNs: 0, releaseNs: 0 };
  return { ...times, key: 0, contender: 1, flags: 0 };
};

function fileOf(count: number, rowOf: (n: number) => Row, openNs: number): Uint8Array {
  const parts: Uint8Array[] = [];
  for (let at = 0; at < count; at += rowsPerChunk) {
    const chunk = new Chunk();
    const end = Math.min(count, at + rowsPerChunk);
    for (let n = at; n < end; n += 1) chunk.add(rowOf(n));
    parts.push(chunk.seal(0, openNs));
  }
  return new Uint8Array(Buffer.concat(parts));
}

describe('a holder that stays inside during a whole long run', () => {
  const many = 20 * rowsPerChunk;
  // The last row has a very early entry time, because its lock was held for very long.
  const from = fileOf(many + 1, (n) => (n < many ? row(1000 + 20 * n) : row(990, 1e9)), 990);

  it('is still read first', () => {
    const { grants, cut } = openGrants([{ name: 'a', from }]);
    const rows = allRows(grants);
    expect(cut).toEqual([]);
    expect([...rows.enterNs.subarray(0, 3)]).toEqual([990, 1000, 1020]);
    expect(rows.enterNs.every((ns, at) => at === 0 || ns >= rows.enterNs[at - 1])).toBe(true);
    expect(grants.during(0, 5e8, 5e8).count).toBe(1);
  });

  it('delays no more than two groups of rows', () => {
    const late = new LateRows();
    const groups = scanGroups(findPlaces([{ name: 'a', from }]).workers.get(0)!, late, () => {}, rowsPerChunk);
    expect(groups).toHaveLength(21);
    let handedOn = 0;
    let at = 0;
    for (const { words, count } of inOrder(groups)) {
      handedOn += count;
      at += 1;
      expect(words.length / 10).toBeLessThanOrEqual(2 * rowsPerChunk);
      expect(handedOn).toBeGreaterThanOrEqual((at - 1) * rowsPerChunk);
    }
    expect([handedOn, late.ordered().count]).toEqual([many, 1]);
  });
});

describe('late rows beyond the limit', () => {
  it('are left out, and the history is reported as incomplete', () => {
    // Lowers the limit, because sorting a million rows takes seconds.
    const { limitRows } = LateRows;
    onTestFinished(() => void Object.assign(LateRows, { limitRows }));
    Object.assign(LateRows, { limitRows: 2 * rowsPerChunk });
    const count = LateRows.limitRows + 3 * rowsPerChunk;
    const backwards = fileOf(count, (n) => row(1e9 - n), 0);
    const { grants, cut } = openGrants([{ name: 'a', from: backwards }], () => {}, rowsPerChunk);
    expect(cut).toEqual([`${rowsPerChunk} acquires were ignored, because too many records were not sorted by time`]);
    expect(grants.count).toBe(count);
  });
});

it('refuses rows with a key number that no plan can have', () => {
  const from = fileOf(1, () => ({ ...row(1), key: 2 ** 31 }), 0);
  expect(() => openGrants([{ name: 'a', from }])).toThrow('they contain 2,147,483,649 different locks');
});
