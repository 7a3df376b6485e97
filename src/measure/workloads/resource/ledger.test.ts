import { describe, expect, it } from 'vitest';
import { resourceOps, type Fencing } from '../../../contract/index.js';
import { Ledger, type Operation } from './ledger.js';

const base = { key: 0, contender: 1, grant: 0, item: 0, value: 0, fence: -1n };
const read = (more: Partial<Operation> = {}): Operation => ({ ...base, write: false, ...more });
const write = (value: number, more: Partial<Operation> = {}): Operation => ({ ...base, write: true, value, ...more });
const run = (fencing: Fencing, operations: readonly Operation[]): number[] => {
  const ledger = new Ledger(fencing);
  return operations.map((operation) => ledger.apply(operation).op);
};
const ops = resourceOps;

describe('the ledger', () => {
  it('stores the items of each key separately, and begins with 0', () => {
    const ledger = new Ledger('off');
    ledger.apply(write(5));
    ledger.apply(write(6, { item: 7 }));
    const found = [read(), read({ item: 7 }), read({ item: 8 }), read({ key: 1 })].map(
      (one) => ledger.apply(one).value,
    );
    expect(found).toEqual([5, 6, 0, 0]);
  });

  it('refuses nothing without fencing', () => {
    expect(run('off', [write(1, { fence: 9n }), write(2, { fence: 3n }), read({ fence: 1n })])).toEqual([
      ops.write,
      ops.write,
      ops.read,
    ]);
  });

  it('refuses work that is already done if it must be unique, and needs no tokens for this', () => {
    expect(run('unique', [write(1), write(1), write(2), write(1), write(3)])).toEqual([
      ops.write,
      ops.refusedWrite,
      ops.write,
      ops.refusedWrite,
      ops.write,
    ]);
  });

  it('refuses a write if its token is lower than that of an earlier write', () => {
    const steps = [write(1, { fence: 5n }), write(2, { fence: 5n }), write(3, { fence: 4n }), read({ fence: 1n })];
    expect(run('writes', steps)).toEqual([ops.write, ops.write, ops.refusedWrite, ops.read]);
  });

  it('accepts a late write between the read and the write of a newer holder if only writes are fenced', () => {
    const steps = [read({ fence: 33n }), read({ fence: 34n }), write(1, { fence: 33n }), write(1, { fence: 34n })];
    expect(run('writes', steps)).toEqual([ops.read, ops.read, ops.write, ops.write]);
    expect(run('reads+writes', steps)).toEqual([ops.read, ops.read, ops.refusedWrite, ops.write]);
  });

  it('refuses reads with old tokens if reads are fenced, too, and a refused write changes nothing', () => {
    const ledger = new Ledger('reads+writes');
    ledger.apply(write(7, { fence: 2n }));
    expect(ledger.apply(read({ fence: 1n }))).toEqual({ op: ops.refusedRead, value: NaN });
    expect(ledger.apply(write(9, { fence: 1n }))).toEqual({ op: ops.refusedWrite, value: NaN });
    expect(ledger.apply(read({ fence: 2n })).value).toBe(7);
  });

  it('stores the tokens of each key separately, and treats a missing token as the lowest', () => {
    expect(run('writes', [write(1, { fence: 5n }), write(1, { key: 1, fence: 1n }), write(2)])).toEqual([
      ops.write,
      ops.write,
      ops.refusedWrite,
    ]);
  });
});
