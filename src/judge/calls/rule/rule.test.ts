import { describe, expect, it } from 'vitest';
import type { Relation } from '../../../backends/postgres/snapshot/app-catalog.js';
import type { Row } from '../../../backends/postgres/snapshot/postgres-snapshot.js';
import type { Run, Step } from '../record.js';
import { Noise } from './noise.js';
import { judgePair } from './rule.js';

interface Written {
  /** The balance of the wallet, which starts at 100. */
  readonly balance?: number;
  readonly log?: readonly Row[];
  readonly effects?: readonly string[];
  readonly answers: readonly unknown[];
}

const tableOf = (name: string): Relation => ({ name, primaryKey: ['id'] }) as unknown as Relation;
const result = { text: '1 row', error: null, isEmpty: false, row: new Map() };
const updateBy = (caller: number): Step =>
  ({
    caller,
    server: 'PostgreSQL',
    commands: [],
    access: { verb: 'update', target: 'wallets', reads: [], writes: ['wallets'] },
    result,
  }) as never;

/** Returns a run of two calls `pay`. A call has written unless its answer is undefined, an error or "busy". */
function runOf({ balance, log = [], effects = [], answers }: Written): Run {
  const wallets = { table: tableOf('wallets'), before: [{ id: 1, balance: 100 }], after: [{ id: 1, balance }] };
  return {
    calls: [0, 1].map(() => ({ name: 'pay', id: 1 })),
    answers: answers.map((one) =>
      one === undefined
        ? null
        : one instanceof Error
          ? { value: null, error: one.message }
          : { value: one, error: null },
    ),
    effects,
    rows: [...(balance === undefined ? [] : [wallets]), { table: tableOf('log'), before: [], after: log }],
    steps: answers.flatMap((one, caller) =>
      one === undefined || one === 'busy' || one instanceof Error ? [] : updateBy(caller),
    ),
    keys: [],
    later: [],
    forks: [],
    standstills: [],
    switchedAt: [],
    retriedAt: null,
    failedCheck: null,
    hanging: null,
    crash: null,
    fault: null,
    hasBackground: false,
    isHolding: false,
    usesSequences: false,
    connections: 1,
    ms: 0,
    clock: [1.8e12, 1.8e12],
  };
}

/** Each payment takes 40, and answers with the rest. */
function inOrder(order: readonly number[]): Promise<Run> {
  const answers = [0, 1].map((caller) =>
    order.includes(caller) ? { left: 60 - 40 * order.indexOf(caller), cached: order[0] !== caller } : undefined,
  );
  const balance = order.length > 0 && { balance: 100 - 40 * order.length };
  return Promise.resolve(runOf({ ...balance, effects: order.map(() => 'charge'), answers }));
}

const [first, second] = [60, 20].map((left) => ({ left, cached: false }));
const twice = ['charge', 'charge'];

describe('the rule for two calls', () => {
  it.each<[string, Written, string, string[]?]>([
    ['one of the orders', { balance: 20, effects: twice, answers: [second, first] }, ''],
    [
      'a lost update',
      { balance: 60, effects: twice, answers: [first, first] },
      'race: leave wallets (id 1) with balance 60',
    ],
    ['an ignored column', { balance: 60, effects: twice, answers: [first, second] }, '', ['wallets.balance']],
    ['a missing effect', { balance: 20, effects: ['charge'], answers: [first, second] }, 'race: cause "charge" once'],
    ['two first answers', { balance: 20, effects: twice, answers: [first, first] }, 'race: both answer left: 60'],
    ['two second answers', { balance: 20, effects: twice, answers: [second, second] }, ''],
    ['a refusal', { balance: 60, effects: ['charge'], answers: [first, 'busy'] }, ''],
    [
      'a refusal with an effect',
      { balance: 60, effects: twice, answers: [first, 'busy'] },
      'race: leave wallets (id 1) with balance 60',
    ],
    [
      'a refusal with a row',
      { balance: 60, log: [{ id: 7 }], effects: ['charge'], answers: [first, 'busy'] },
      'leftovers: add 1 row to log, although B is refused',
    ],
    [
      'a refusal that undoes the other call',
      { effects: ['charge'], answers: [first, 'busy'] },
      'race: cause "charge" once',
    ],
    ['an error', { balance: 60, effects: ['charge'], answers: [new Error('no'), first] }, 'throws: let A throw "no"'],
  ])('judges %s', async (_, written, verdict, ignore = []) => {
    const run = runOf(written);
    const found = await judgePair(run, {
      noise: new Noise(ignore),
      postgres: null,
      inOrder,
      withLater: () => Promise.resolve(run),
    });
    expect(found === null ? '' : `${found.name}: ${found.atOnce}`).toBe(verdict);
  });

  const judgeLog = (log: readonly Row[], logOf: (order: readonly number[]) => readonly Row[]): Promise<unknown> =>
    judgePair(runOf({ log, answers: [1, 1] }), {
      noise: new Noise([]),
      postgres: null,
      inOrder: (order) => Promise.resolve(runOf({ log: logOf(order), answers: [1, 1] })),
      withLater: () => expect.unreachable(),
    });

  it('blames a row that both orders lack only if a call adds such a row alone', async () => {
    const row = [{ id: 7 }];
    expect(await judgeLog(row, (order) => (order.join() === '0' ? row : []))).toMatchObject({ name: 'race' });
    expect(await judgeLog(row, () => [])).toMatchObject({ name: 'leftovers' });
  });

  it('tells once that both calls have added the row of the first', async () => {
    expect(await judgeLog([{ id: 0 }, { id: 1 }], ([id]) => [{ id }])).toMatchObject({
      atOnce: 'add 2 rows to log',
      inTurn: 'add 1 row',
    });
  });
});

describe('noise', () => {
  const logged = (id: number, parent: number, token: string): Run =>
    runOf({
      log: [
        { id, text: 'one' },
        { id: id + 1, text: 'two' },
        { id: id + 2, parent, token },
      ],
      answers: [1, 1],
    });

  it('hides a random column, but not a row that points to another new row', () => {
    const noise = new Noise([]);
    expect(noise.learn(logged(10, 10, 'a'), logged(20, 20, 'b'))).toBeNull();
    const fieldsOf = (run: Run): unknown => noise.outcomeOf(run).items.map(({ fields }) => fields);
    expect(fieldsOf(logged(30, 30, 'c'))).toEqual(fieldsOf(logged(10, 10, 'a')));
    expect(fieldsOf(logged(30, 31, 'c'))).not.toEqual(fieldsOf(logged(10, 10, 'a')));
    expect(noise.notCompared).toEqual(['log.token']);
  });

  it('never learns that a row may be missing', () => {
    expect(new Noise([]).learn(logged(10, 10, 'a'), runOf({ answers: [1, 1] }))).toBe('the rows of log');
  });
});
