/** Tells small written histories. The sentences of findings are pinned here. */
import { describe, expect, it } from 'vitest';
import { faultKinds } from '../test-cases/faults.js';
import type { Job, TestCaseHistory } from '../test-cases/history.js';
import { parseTestCase, testCaseText, type TestCase } from '../test-cases/test-case.js';
import { failed, Written } from '../test-cases/written.testing.js';
import { nearTestCases } from './contrast.js';
import { changeOf } from './fix.js';
import { tracedRunOf, type TracedFinding } from './traced-run.js';

const planOf = (text: string): TestCase => parseTestCase(`ttl=1000,${text}`, Object.keys(faultKinds));
const traced = async ({ history }: Written): Promise<readonly TracedFinding[]> =>
  (await tracedRunOf(planOf('p1@0+500,p2@100+100'), history, { strict: {}, lockFile: 'lock.mjs' })).findings;

const lateRelease = (): Written =>
  new Written().holds('A', 10, 1200).holds('B', 1100, 1900).deletes('A', 1201).holds('C', 1300, 1400);
const refused = (answer: string): Written =>
  new Written().holds('A', 10, 500).sends('B', 100, 'SET the-lock token-B', answer).works('B', 101, 200);

describe('a finding', () => {
  it('is missing if the holders take turns', async () => {
    expect(
      await traced(new Written().holds('A', 10, 100).deletes('A', 101).holds('B', 200, 300).deletes('B', 301)),
    ).toEqual([]);
  });

  it.each([
    ['late-release', lateRelease(), 'lock.mjs:7', 'owner-check', /A sent DEL the-lock/i],
    [
      'not-refused',
      refused('$-1'),
      'lock.mjs:3',
      undefined,
      /B started its job.* its last command had not acquired the lock/,
    ],
    ['fails-open', refused('-BUSY'), 'lock.mjs:3', undefined, /B started its job.*BUSY/],
    [
      'released-early',
      new Written().holds('A', 10, 900).deletes('A', 500).holds('B', 600, 700),
      'lock.mjs:7',
      undefined,
      /DEL the-lock/i,
    ],
  ])('%s has its line, and a fix only if one fits', async (name, written, place, fix, sentence) => {
    const found = (await traced(written)).find(({ rule }) => rule === 'overlap')!;
    expect(found.finding).toMatchObject({ name, place, isMistake: true });
    expect(found.finding.text).toMatch(sentence);
    expect(found.fix?.kind).toBe(fix);
  });
});

describe('a failed call', () => {
  const holder = (): Written => new Written().holds('A', 10, 400, failed('release', 400));
  const releases = (written: Written): Written => written.sends('A', 401, 'EVAL script 1 the-lock token-A', ':0');
  const overwritten = (): Written => holder().sends('A', 50, 'SET the-lock data', '+OK', ['data', 1050]);

  it('shows its command, the last change of the key, and its error', async () => {
    const [{ finding }] = await traced(releases(holder()));
    expect(finding.place).toBe('lock.mjs:9');
    expect(finding.explanation).toEqual({
      summary: 'release throws, although no fault was injected',
      observed:
        'A called release 390ms after the server had granted or renewed its lease of 1.00s. ' +
        'It then sent script() the-lock <1> → 0 (lock.mjs:1). ' +
        'The last change of the key: client A sent SET the-lock <1> → OK (lock.mjs:3), which created it. ' +
        'The error was: Error: not held (lock.mjs:9)',
    });
    expect(finding.story?.events?.at(-1)?.text).toBe("A's release throws");
  });

  it.each([
    [releases(overwritten()), "Client A sent SET the-lock <1> → OK (lock.mjs:3), which overwrote A's lock"],
    [releases(holder().deletes('A', 50)), "Client A sent DEL the-lock → 1 (lock.mjs:7), which deleted A's lock"],
    [
      releases(holder().extends('A', 50, 'A', 1)),
      "Client A sent PEXPIRE the-lock → 1 (lock.mjs:5), and A's lock then expired after only 1.00ms",
    ],
    // The call has not asked the server, or has succeeded there.
    [overwritten(), undefined],
    [overwritten().deletes('A', 401), undefined],
    // A renewal has replaced the token, and the call has sent the new one.
    [overwritten().sends('A', 401, 'EVAL the-lock data', '-ERR script'), undefined],
  ])('has a cause only if it asked in vain for a lock that was gone (%#)', async (written, cause) => {
    const [{ finding }] = await traced(written);
    expect([finding.name, finding.explanation?.cause]).toEqual(['call-fails', cause]);
  });
});

describe('a long job as the condition of a bug', () => {
  const plan = planOf('p1@0+1250,p2@rival,p3@rival');
  const passing = new Written().holds('A', 10, 100).deletes('A', 101).history;
  const isMeeting = ({ rivals }: TestCase): boolean => rivals.length === 0;

  it.each<[string, (testCase: TestCase) => boolean, boolean]>([
    ['only with a long job', ({ clients }) => clients[0].jobMs >= 1000, true],
    ['with a short job too', (testCase) => !isMeeting(testCase), false],
    ['if two clients meet', isMeeting, false],
  ])('is evaluated by replays of a lock that fails %s', async (_, fails, isNamed) => {
    const runTestCase = (testCase: TestCase) => Promise.resolve(fails(testCase) ? lateRelease().history : passing);
    const { findings } = await tracedRunOf(plan, lateRelease().history, { strict: {}, lockFile: null, runTestCase });
    expect(findings[0].finding.explanation?.trigger?.includes('longer than the TTL')).toBe(isNamed);
  });

  it('is not named without a replay', async () => {
    expect((await traced(lateRelease()))[0].finding.explanation?.trigger).toBe('No fault was injected');
  });
});

describe('a fault as the trigger of a bug', () => {
  const plan = planOf('p1@0+1250,p2@rival,p3@0+50:dies,error@p1.1,error@p1.2,pause-holder@p2.9+100');
  const error = "The server replies to one of A's commands with an error";
  const crash = "C's process crashes";
  const passing = new Written().holds('A', 10, 100).deletes('A', 101).history;
  const { history } = lateRelease();
  history.faults.push(...plan.faults.map((fault, at) => ({ ...fault, atMs: [5, 6, 4000][at], server: 0 })));
  history.deaths.push({ process: 3, atMs: 7, error: null });
  const explanationWith = async (replay?: (text: string) => TestCaseHistory) => {
    const runTestCase = replay && ((one: TestCase) => Promise.resolve(replay(testCaseText(one))));
    const setup = { strict: {}, lockFile: null, ...(runTestCase && { runTestCase }) };
    return (await tracedRunOf(plan, history, setup)).findings[0].finding.explanation;
  };

  it.each([
    ['error@p1.2', error],
    [':dies', crash],
  ])('is named if the test case fails only with %s', async (part, trigger) => {
    const explanation = await explanationWith((text) => (text.includes(part) ? history : passing));
    expect(explanation?.trigger).toBe(trigger);
    expect(explanation?.note?.match(/Injected, but not shown to be needed/g)).toHaveLength(2);
  });

  it.each<[string, ((text: string) => TestCaseHistory) | undefined]>([
    ['without a replay, as on the wall clock', undefined],
    ['if the test case fails without it', (text) => (text.includes('rival') ? history : passing)],
    ['if two clients that meet fail too', (text) => (text.includes('rival') ? passing : history)],
    ['if the replay has no result', () => ({ ...passing, isCutShort: true })],
  ])('is only called injected %s', async (_, replay) => {
    const explanation = await explanationWith(replay);
    expect(explanation?.trigger).toBeUndefined();
    expect(explanation?.note).toContain(`Injected, but not shown to be needed: ${crash}`);
  });
});

it('merges repeated commands in a trace only while their reply stays the same', async () => {
  const written = new Written();
  for (const [at, reply] of ['no row', 'no row', '7', '8', 'no row'].entries())
    written.sends('A', at, `GET runs-${at}`, `+${reply}`);
  written.sends('A', 5, 'INCR runs', ':1').sends('A', 6, 'GET runs-6', '+9');
  const { story } = await tracedRunOf(planOf('p1@0+400'), written.history, { strict: {}, lockFile: null });
  expect(story.events.map(({ atMs, text }) => `${atMs} ${text}`)).toEqual([
    '0 A sends GET runs-0 → no row (2 times)',
    '2 A sends GET runs-2 → 7',
    '3 A sends GET runs-3 → 8',
    '4 A sends GET runs-4 → no row',
    '5 A sends INCR runs → 1',
    '6 A sends GET runs-6 → 9',
  ]);
});

describe('an acquire whose reply is delayed', () => {
  const delayed = (returnedMs = 30, delayMs = 1250): Written => {
    const written = new Written().takes('A', 10).impaired('A', 'slow', 10, 10 + delayMs);
    const { requests, calls } = written.history;
    requests[0].fate = 'hold-answer';
    const call = { client: 'A', process: 1, lock: 0, isLast: false, hasJob: false, error: null };
    calls.push({ ...call, calledMs: 9, returnedMs });
    return written;
  };

  it('gets a warning if it times out, and the lock only tries to acquire again', async () => {
    const [{ finding }] = await traced(delayed().sends('A', 300, 'SET the-lock token-2', '$-1'));
    expect(finding).toMatchObject({ name: 'blocks-itself', isMistake: false, place: 'lock.mjs:3' });
    expect(finding.text).toContain('The acquire timed out after 21.0ms, and the lock never tried to remove that key');
    expect(finding.story?.events).toContainEqual(expect.objectContaining({ atMs: 30, text: "A's acquire gives up" }));
  });

  it('gets a warning if the lock cleans up only after a later attempt', async () => {
    const written = delayed().sends('A', 300, 'SET the-lock token-2', '$-1');
    const [{ finding }] = await traced(written.sends('A', 301, 'EVAL script 1 the-lock token-2', ':0'));
    expect(finding.name).toBe('blocks-itself');
  });

  it.each([
    ['waits for the reply', delayed(1261)],
    ['returns after the reply', delayed(200, 100)],
    ['gives up only when the key has expired', delayed(1100)],
    ['removes the key', delayed().deletes('A', 31)],
    ['fails to remove the key', delayed().sends('A', 31, 'DEL the-lock', '-ERR')],
    ['tries to remove the key after the reply', delayed().sends('A', 1261, 'EVAL script 1 the-lock token-A', ':0')],
    ['also loses its connection', delayed().impaired('A', 'connection', 20, 2000)],
  ])('gets no warning if it %s', async (_, written) => {
    expect(await traced(written)).toEqual([]);
  });
});

it('says that both clients read first only if they did', async () => {
  const reads = (): Written => new Written().sends('A', 9, 'GET the-lock', '$-1');
  const early = reads().sends('B', 9.5, 'GET the-lock', '$-1').holds('A', 10, 500);
  const late = reads().holds('A', 10, 500).sends('B', 15, 'GET the-lock', '+token-A');
  const [[race], [other]] = await Promise.all(
    [early, late].map((one) => traced(one.holds('B', 20, 200, { calledMs: 9 }))),
  );
  expect(race.finding.text).toContain(
    'Both read before either wrote: GET the-lock → nil (lock.mjs:1), then SET the-lock <1> → OK (lock.mjs:3)',
  );
  expect(other.finding.text).not.toContain('Both read');
});

it.each([
  ['lose-answer', true],
  [null, false],
] as const)('a repeated command whose first fate was %s has run twice: %s', async (fate, isTraced) => {
  const written = new Written().sends('C', 1, 'DECR holders', ':0').sends('C', 5, 'DECR holders', ':-1');
  written.history.requests[0].fate = fate;
  const [{ finding }] = await traced(written.holds('A', 10, 500).holds('B', 20, 200));
  expect(/A command ran twice: .* C resent DECR holders → -1 \(lock.mjs:1\)/.test(finding.text ?? '')).toBe(isTraced);
});

it('an owner check disables the DEL of a former holder, and not that of the holder', async () => {
  const fixes = [(await traced(lateRelease()))[0]!.fix!];
  const changed = (client: 'A' | 'B'): unknown => {
    const { history } = new Written().takes('A', 10).takes('B', 1100).sends(client, 1200, 'DEL the-lock', ':1');
    return changeOf(fixes, history, history.requests.at(-1)!, 1200)?.commands;
  };
  expect([changed('A'), changed('B')]).toEqual([[['DEL', 'lockbench:cure']], undefined]);
});

it.each([
  ['p1@0+50,error@p1.1,error@p1.2', ['p1@0+50,error@p1.1']],
  ['p1@0+50:dies,p2@9+50', ['p1@0+50,p2@9+50']],
  ['p1@0+50,p2@9+50', ['p2@9+50', 'p1@0+50']],
])('%s is contrasted with test cases that lack one thing', (text, near) => {
  expect(nearTestCases(planOf(text)).map(({ testCase }) => testCaseText(testCase))).toEqual(
    near.map((one) => testCaseText(planOf(one))),
  );
});

describe('a call that throws after a job', () => {
  const namesOf = async (written: Written): Promise<string[]> => (await traced(written)).map(({ name }) => name);
  const thrown = (leftMs: number, more: Partial<Job> = {}): Written => {
    const { failure } = failed('withLock', leftMs);
    const written = new Written().holds('A', 10, leftMs, { failure, ...more });
    written.history.calls[0].error = failure.error;
    return written;
  };
  const withOther = (written: Written): Written => written.holds('B', 2000, 2050).deletes('B', 2051);

  it('gets a warning if the lease had expired, and another call did not throw', async () => {
    const [{ finding }] = await traced(withOther(thrown(1200)));
    expect(finding).toMatchObject({ name: 'throws-after-expiry', isMistake: false, place: 'lock.mjs:9' });
    expect(finding.text).toContain('withLock throws after its job has succeeded, because the lease had expired');
  });

  it.each([
    ['within the lease', withOther(thrown(900))],
    ['if every call throws', thrown(1200)],
    ['if the lock had aborted the job', withOther(thrown(1200, { isAborted: true }))],
    ['after a fault', withOther(thrown(1200).impaired('A', 'connection', 1100, 1300))],
  ])('gets no such warning %s', async (_, written) => {
    expect(await namesOf(written)).not.toContain('throws-after-expiry');
  });
});

it('does not say that a client acquired the lock if it took over from a job of its process', async () => {
  const written = new Written().holds('A', 10, 400).works('B', 400, 700, { calledMs: 20 }).deletes('A', 701);
  Object.assign(written.history.calls[1], { process: 1 });
  const { story } = await tracedRunOf(planOf('p1@0+400'), written.history, { strict: {}, lockFile: null });
  expect(story.events?.map(({ text }) => text).filter((text) => /acquires|starts/.test(text))).toEqual([
    'A acquires the lock',
    'B starts its job without sending a command, after A in the same process',
  ]);
});

it('numbers the tokens of a finding and its trace together', async () => {
  const [{ finding }] = await traced(new Written().holds('A', 10, 500).holds('B', 20, 200, { calledMs: 19 }));
  expect(finding.text).toContain('B sent SET the-lock <1> → OK');
  const sent = (finding.story?.events ?? []).flatMap(({ kind, text }) => (kind === 'command' ? text : []));
  expect(sent.slice(0, 2)).toEqual(['A sends SET the-lock <2> → OK', 'B sends SET the-lock <1> → OK']);
});
