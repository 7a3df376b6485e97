/**
 * Each rule gets a test case that it ignores, and a similar one that it must not. The sentences of races are pinned
 * here.
 */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { contrastOf } from './contrast.js';
import { differenceOf } from './difference.js';
import { Noise } from './noise.js';
import { evaluatePair } from './rule.js';
import { runOf, startMs, type Written } from './written.testing.js';

type Data = Partial<Written>;

/** An app as it behaves one after the other. */
interface App {
  /** The data after one call, and after two. */
  readonly data: readonly [Data, Data];
  /** The answers of the first and the second call. */
  readonly answers: readonly [unknown, unknown];
  readonly steps: readonly [string, string];
  /** Runs a later call that finds this content in the key. */
  later?(key: unknown): Data;
  readonly ignore?: readonly string[];
}

/** The test case has the data, answers and steps of A before B, unless it says otherwise. */
async function verdictOf(app: App, testCase: Data): Promise<string> {
  const noise = new Noise(app.ignore ?? []);
  const inOrder = (order: readonly number[]): Written => ({
    ...app.data[order.length - 1],
    answers: [0, 1].map((caller) => app.answers[order.indexOf(caller)]),
    steps: [0, 1].map((caller) => app.steps[order.indexOf(caller)] ?? ''),
  });
  const ignored: string[] = [];
  const found = await evaluatePair(runOf({ ...inOrder([0, 1]), ...testCase }), {
    noise,
    postgres: null,
    inOrder: (order) => Promise.resolve(noise.outcomeOf(runOf(inOrder(order)))),
    afterwards: ({ run }, only) =>
      Promise.resolve(
        noise.outcomeOf(runOf({ answers: [], ...app.later?.(only?.deleted ? undefined : run.keys[0]?.value) })),
      ),
    otherOrders: () => expect.unreachable(),
    isQueried: ({ name }) => new RegExp(`(get|select) ${name}`).test(app.steps.join()),
    excuse: ({ rule }) => void ignored.push(rule),
  });
  return [
    ...found.map(({ name, rule, atOnce, inTurn }) => (rule ? `${rule}?` : `${name}: ${atOnce} | ${inTurn}`)),
    ...ignored,
  ].join('; ');
}

const evaluates = (
  app: App,
  cases: readonly (readonly [what: string, actual: Data, verdict: string, change?: Partial<App>])[],
): void =>
  it.for(cases)('evaluates %s', async ([, testCase, verdict, change]) =>
    expect(await verdictOf({ ...app, ...change }, testCase)).toBe(verdict),
  );

const pays = 'set lock, select wallets, update wallets, del lock';
const once = { wallet: { balance: 60 }, effects: ['charge'] };
const lostUpdate = 'race: leave wallets (id 1) with balance = 60 | leave balance = 20';

describe.each(['left', 'retries', 'cached'])('payments that answer with the field %s', (field) => {
  const [first, second] = [{ [field]: 60 }, { [field]: 20 }];
  const busy = { ...once, answers: [first, 'busy'], steps: [pays, 'set lock!'] };
  evaluates(
    {
      data: [once, { wallet: { balance: 20 }, effects: ['charge', 'charge'] }],
      answers: [first, second],
      steps: [pays, pays],
    },
    [
      ['the other order', { answers: [second, first] }, ''],
      ['a lost update', { wallet: once.wallet }, lostUpdate],
      ['an ignored column', { wallet: once.wallet }, '', { ignore: ['wallets.balance'] }],
      ['a missing effect', { effects: ['charge'] }, 'race: cause "charge" once | cause it twice'],
      ['an effect before data', once, 'race: cause "charge" once | cause it twice'],
      [
        'two first answers',
        { answers: [first, first] },
        `race: both return ${field}: 60 | make the second one return ${field}: 20`,
      ],
      ['two second answers', { answers: [second, second] }, 'other-answer?'],
      ['a refusal', busy, 'refusal'],
      ['a refusal with an effect', { ...busy, effects: ['charge', 'charge'] }, lostUpdate],
      [
        'a refusal that claims success',
        { ...busy, answers: [first, first] },
        'race: cause "charge" once | cause it twice',
      ],
      ['a row that no order has', { log: [{ id: 7 }] }, 'only-at-once?'],
      ['an error', { ...busy, answers: [first, new Error('no')] }, 'throws: make B throw "no" | never make it fail'],
      [
        'a status of 500',
        { ...busy, answers: [first, { status: 500 }] },
        'throws: make B return status 500 | never make it fail',
      ],
    ],
  );
});

describe('calls that answer nothing', () => {
  const [one, two] = [{ wallet: { balance: 60 } }, { wallet: { balance: 20 } }];
  const stamped = (ms: number): Data => ({ wallet: { balance: 20, at: new Date(startMs + ms).toISOString() } });
  evaluates({ data: [one, two], answers: [null, null], steps: [pays, pays] }, [
    ['a skipped turn', { ...one, steps: [pays, 'set lock!'] }, 'refusal'],
    ['work without the lock', { ...one, steps: [pays, 'set lock!, update wallets'] }, lostUpdate],
    ['a further time stamp', stamped(0), 'time-stamp'],
    ['a lost time stamp', two, 'time-stamp?', { data: [one, stamped(0)] }],
    [
      'a lost hour',
      stamped(3.6e6),
      'race: leave wallets (id 1) with at = now + 60 min | leave at = now + 120 min',
      { data: [one, stamped(7.2e6)] },
    ],
  ]);
});

describe('a ticket that is booked once', () => {
  const booked = { wallet: { balance: 0 }, log: [{ amount: 10 }] };
  const books = 'insert log, update wallets';
  const twice = { log: [...booked.log, ...booked.log], answers: ['ok', 'busy'] };
  evaluates({ data: [booked, booked], answers: ['ok', new Error('sold')], steps: [books, ''] }, [
    ['a row of a refused call', { ...twice, steps: [books, `${books}!`] }, 'leftover?; refusal'],
    [
      'such a row in a table that it has read',
      { ...twice, steps: [books, `select log, ${books}!`] },
      'race: add 2 rows to log | add 1 row',
    ],
    [
      'two successes',
      { answers: ['ok', 'ok'], steps: [books, books] },
      'race: both return "ok" | make the second one throw "sold"',
    ],
  ]);
});

describe.each(['', 'select wallets, '])('a key with a TTL, beside the query "%s"', (query) => {
  const fills = `get k, ${query}set k`;
  const cached = { key: 7, ttlMs: 5000 };
  const answerOf = (key: unknown): unknown => ({ price: key ?? 7, flag: key !== undefined });
  evaluates(
    {
      data: [cached, cached],
      answers: [answerOf(undefined), answerOf(7)],
      steps: [fills, 'get k'],
      later: (key) => ({
        key: key ?? 7,
        later: { steps: key === undefined ? fills : 'get k', answers: [answerOf(key), answerOf(key ?? 7)] },
      }),
    },
    [
      ['an empty cache', { key: undefined }, 'cache'],
      ['two misses', { answers: [answerOf(undefined), answerOf(undefined)], steps: [fills, fills] }, 'other-answer?'],
      ['a stale cache', { key: 6 }, 'race: leave the key k with 6 | leave it with 7'],
    ],
  );
  evaluates(
    {
      data: [
        { key: ['a'], ttlMs: 5000 },
        { key: ['a', 'b'], ttlMs: 5000 },
      ],
      answers: [null, null],
      steps: [fills, fills],
      later: (key = []) => ({ key: [key, 'c'].flat(), later: { steps: fills, answers: [null, null] } }),
    },
    [
      ['a cart that loses an item', { key: ['a'] }, 'race: leave the key k with 1 entry | leave it with 2 entries'],
      ['a cart that has expired', { key: ['b'], ms: 6000 }, 'expiry'],
      ['another order of its entries', { key: ['b', 'a'] }, 'list-order?'],
    ],
  );
});

describe('a key that no call reads', () => {
  const wrong = 'race: leave the key k with 2 | leave it with 1';
  evaluates({ data: [{ key: 1 }, { key: 1 }], answers: [null, null], steps: ['incr k', ''] }, [
    ['a counter', { key: 2, steps: ['incr k', 'incr k'] }, 'unread-key?'],
    [
      'a counter that later calls answer with',
      { key: 2, steps: ['incr k', 'incr k'] },
      wrong,
      { later: (key) => ({ later: { steps: 'incr k', answers: [key, key] } }) },
    ],
    ['a queue', { key: 2, steps: ['lpush k', 'lpush k'] }, wrong, { steps: ['lpush k', ''] }],
  ]);
});

describe('a key that one call writes, and that both orders lack', () => {
  evaluates({ data: [{ key: 1 }, {}], answers: [null, null], steps: ['sadd k', 'del k'] }, [
    ['a session', { key: 1 }, 'race: leave the key k with 1 | leave it as it was at the start'],
    ['a counter', { key: 1 }, 'unread-key?', { steps: ['incr k', 'del k'] }],
  ]);
});

describe('a counter that acts like a missing key at 0', () => {
  const steps = 'get k, set k';
  evaluates(
    {
      data: [{ key: 0 }, { key: -5 }],
      answers: [null, null],
      steps: [steps, steps],
      later: (key = 0) => ({ key: Number(key) - 5, later: { steps, answers: [null, null] } }),
    },
    [['a lost update', { key: 0 }, 'race: leave the key k with 0 | leave it with -5']],
  );
});

it('compares later calls with the order in which a refused job does nothing', async () => {
  const noise = new Noise([]);
  const leaving = (key: number): ReturnType<typeof runOf> => runOf({ key, answers: [null, null] });
  const job = { unit: 'B.1', name: 'work', lane: 1, error: null, isJob: true, isInCall: false };
  const found = await evaluatePair(
    { ...leaving(1), jobs: [job], isHolding: true },
    {
      noise,
      postgres: null,
      // A call alone leaves other data, so only the order without the job fits.
      inOrder: (order) => Promise.resolve(noise.outcomeOf(leaving(order.length === 2 ? 2 : 5))),
      otherOrders: () => Readable.from([{ ...leaving(1), skipped: [job.unit] }]),
      afterwards: ({ run: { keys } }) =>
        Promise.resolve(
          noise.outcomeOf(runOf({ answers: [], later: { steps: 'get k', answers: [keys[0]!.value, keys[0]!.value] } })),
        ),
      isQueried: () => true,
      excuse: () => undefined,
    },
  );
  expect(found).toEqual([]);
});

it('names both effects if each order causes only one of them', () => {
  const [testCase, ...orders] = [['ship', 'refund'], ['ship'], ['refund']].map(
    (effects, balance) => new Noise([]).outcomeOf(runOf({ effects, wallet: { balance }, answers: [] })).items,
  );
  expect(contrastOf(differenceOf(testCase!, orders[0]!), testCase!, orders)).toMatchObject({
    atOnce: 'cause "refund" once, and also cause "ship" once',
    inTurn: 'do only one of the two',
  });
});
