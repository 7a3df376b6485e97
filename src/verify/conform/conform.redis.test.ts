/** Tests that the conformance suite detects broken locks. Locks that hang or throw must not stop the suite. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findings } from './testing.js';
import { firstCase } from './types.js';

const suiteLimitMs = 120_000;

/**
 * Locks with a deliberate error, and the test cases that must detect the error. The locks `drift-ignored` and
 * `validity-from-message` are missing, because they fail only if clocks are wrong or messages are delayed.
 */
const mutants = new Map<string, readonly string[]>([
  ['release-without-owner', ['previous-holder-cannot-release-the-lock', 'second-release-does-not-affect-others']],
  ['quorum-off-by-one', ['grants-only-with-a-quorum', 'refuses-if-half-the-servers-refuse']],
  ['clock-not-reread', ['does-not-grant-after-long-hang', 'does-not-grant-after-late-answers']],
  ['validity-from-answer', ['lease-ends-before-key-expires']],
  ['no-release-after-failure', ['failed-acquire-leaves-no-key', 'late-answer-leaves-no-key']],
  ['release-where-ok', ['lost-answer-leaves-no-key']],
  ['token-reused', ['recovers-when-nobody-gets-a-quorum', 'failed-acquire-leaves-no-key']],
  ['split-vote-hangs', ['refuses-if-half-the-servers-refuse']],
  ['no-expiry', ['expires-after-its-ttl', 'sets-requested-ttl-on-every-server', 'expires-even-if-holder-is-killed']],
  ['extend-without-owner', ['previous-holder-cannot-extend-the-lease']],
  ['last-come-first', ['grants-in-order-of-requests', 'grants-in-order-after-expiry']],
  ['worker-local', ['refuses-a-held-lock', 'excludes-clients-in-other-processes']],
]);

describe('broken locks', () => {
  let found: Awaited<ReturnType<typeof findings>>;
  describe('on real servers', () => {
    beforeAll(async () => {
      found = await findings(mutants, (name) =>
        fileURLToPath(new URL(`../../../test-data/mutants/${name}.js`, import.meta.url)),
      );
    }, suiteLimitMs);

    it.each([...mutants].flatMap(([mutant, cases]) => cases.map((one) => [mutant, one] as const)))(
      '%s fails %s',
      (mutant, name) => expect(found.get(mutant)?.get(name)).toMatchObject({ fails: true }),
    );
  });
});

it('a renewal that checks only its own clock fails', async () => {
  const [name, test] = ['extend-checks-only-clock', 'previous-holder-cannot-extend-the-lease'];
  const file = fileURLToPath(new URL(`../../../../test-data/${name}.mjs`, import.meta.url));
  const found = await findings(new Map([[name, [test]]]), () => file);
  expect(found.get(name)?.get(test)).toMatchObject({
    fails: true,
    evidence: expect.stringContaining('key was deleted'),
  });
});

it('a lock that leaves keys after late replies also fails if the process stalls past its timeout', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-stall-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [file, test] = [join(folder, 'stalls.mjs'), 'late-answer-leaves-no-key'];
  writeFileSync(
    file,
    `import broken from '${new URL('../../../test-data/mutants/no-release-after-failure.js', import.meta.url)}';
    const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 130);
    export default { ...broken, name: 'stalls', async open(...args) {
      const session = await broken.open(...args);
      return { ...session, acquire: (key, request) => (setTimeout(stall, 5), session.acquire(key, request)) };
    } };`,
  );
  const found = await findings(new Map([['stalls', [test]]]), () => file);
  expect(found.get('stalls')?.get(test)).toMatchObject({
    fails: true,
    evidence: expect.stringContaining('still on the servers'),
  });
});

const head = `const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };
const granted = (key, env, ttlMs) => ({ kind: 'granted', tries: 1, roundMs: 0,
  grant: { key, token: env.token(), validUntilMs: env.nowMs() + ttlMs, onLost: () => () => {} } });
const idle = { quiesce: async () => {}, backlog: () => ({ pending: 0, peak: 0, dropped: 0 }), close: async () => {},
  release: async () => ({ kind: 'released' }) };
const design = (name, acquire, more = {}) => ({ name, help: 'for the tests of conform', backend: 'redis', topology: 'single',
  options: {}, guarantees: () => ({ claims, ttl: { minMs: 1, maxMs: 1e6 } }),
  open: async (nodes, env) => ({ ...idle, acquire: (key, r) => acquire(key, r, env), ...more }) });
`;

/** More broken locks. For each one: its code, the test case that must fail, and the expected error message. */
const impossible = new Map<string, readonly [code: string, failing: string, evidence: RegExp]>([
  ['hangs', [`design('hangs', () => new Promise(() => {}))`, firstCase, /acquire\(\) did not finish within/]],
  ['throws', [`design('throws', () => { throw new Error('no lock today'); })`, firstCase, /no lock today/]],
  ['rejects', [`design('rejects', async () => { throw 7; })`, firstCase, /acquire\(\) threw 7/]],
  [
    'garbage',
    [`design('garbage', async () => ({ kind: 'granted' }))`, firstCase, /garbage.js .* returned the grant undefined/],
  ],
  ['no-promise', [`design('no-promise', () => 'yes')`, firstCase, /no-promise.js .* returned 'yes'/]],
  ['spins', [`design('spins', () => { for (;;); })`, firstCase, /event loop of the process was blocked/]],
  ['exits', [`design('exits', () => process.exit(3))`, firstCase, /the process ended with exit code 3/]],
  [
    'throws-later',
    [
      `design('throws-later', async (key, r, env) => { env.after(0, () => { throw new Error('too late'); }); return granted(key, env, r.ttlMs); })`,
      firstCase,
      /threw an error in the background, for example in a timer: too late/,
    ],
  ],
  [
    'grants-all',
    [
      `design('grants-all', async (key, r, env) => granted(key, env, r.ttlMs))`,
      'refuses-a-held-lock',
      /acquire\(\) succeeded/,
    ],
  ],
  [
    'never-quiet',
    [
      `design('never-quiet', async (key, r, env) => granted(key, env, r.ttlMs), { quiesce: () => new Promise(() => {}), close: () => new Promise(() => {}) })`,
      'second-release-does-not-fail',
      /quiesce\(\) did not finish within/,
    ],
  ],
]);

describe('designs that hang, throw or return nonsense', { tags: ['long'] }, () => {
  let found: Awaited<ReturnType<typeof findings>>;
  const room = mkdtempSync(join(tmpdir(), 'conform-test-'));
  beforeAll(async () => {
    writeFileSync(join(room, 'package.json'), '{"type":"module"}');
    for (const [name, [code]] of impossible)
      writeFileSync(join(room, `${name}.js`), `${head}export default ${code};\n`);
    const wanted = new Map([...impossible].map(([name, [, failing]]) => [name, [failing, 'locks-are-independent']]));
    found = await findings(wanted, (name) => join(room, `${name}.js`));
  }, suiteLimitMs);
  afterAll(() => rmSync(room, { recursive: true }));

  it.each([...impossible.keys()])('fail the expected case with a reason: %s', (name) => {
    const [, failing, evidence] = impossible.get(name)!;
    expect(found.get(name)?.get(failing)).toMatchObject({ verdict: 'fail', evidence: expect.stringMatching(evidence) });
    expect(found.get(name)?.size).toBe(2);
  });
});

it('blames an error in a timer only on the test case that has started the timer', { tags: ['long'] }, async () => {
  const room = mkdtempSync(join(tmpdir(), 'conform-'));
  onTestFinished(() => rmSync(room, { recursive: true }));
  const code = `import single from '${new URL('../../../strategies/single.js', import.meta.url).href}';
    export default { ...single, name: 'leaves-a-timer', async open(...given) {
      const session = await single.open(...given);
      const acquire = session.acquire.bind(session);
      return Object.assign(session, { acquire(key, request) {
        if (key.length > 5000) setInterval(() => { throw new Error('left behind'); }, 1);
        return acquire(key, request);
      } });
    } };`;
  writeFileSync(join(room, 'leaves-a-timer.mjs'), code);
  const cases = ['accepts-unusual-lock-names', 'second-release-does-not-fail'];
  const found = await findings(new Map([['leaves-a-timer', cases]]), (name) => join(room, `${name}.mjs`));
  expect([...found.get('leaves-a-timer')!.values()].map((one) => [one.case, one.verdict])).toEqual([
    [cases[0], 'fail'],
    [cases[1], 'pass'],
  ]);
});

it('fails a Redlock that extends its lease with fewer than 3 of 5 votes', { tags: ['long'] }, async () => {
  const room = mkdtempSync(join(tmpdir(), 'conform-'));
  onTestFinished(() => rmSync(room, { recursive: true }));
  const name = 'extends-only-with-a-quorum';
  const wanted = new Map<string, readonly string[]>();
  for (const votes of [1, 2, 3]) {
    const code = `import redlock from '${new URL('../../../strategies/redlock.js', import.meta.url).href}';
      export default { ...redlock, name: 'votes-${votes}', async open(nodes, env, options) {
        const session = await redlock.open(nodes, env, options);
        const extender = await redlock.open(nodes, env, { ...options, quorum: '${votes}' });
        return Object.assign(session, { extend: (grant, ttlMs) => extender.extend(grant, ttlMs) });
      } };`;
    writeFileSync(join(room, `votes-${votes}.mjs`), code);
    wanted.set(`votes-${votes}`, [name]);
  }
  const found = await findings(wanted, (lock) => join(room, `${lock}.mjs`));
  const failure = { verdict: 'fail', evidence: expect.stringMatching(/returned "extended".* 3 of 5 servers/) };
  const results = [...wanted.keys()].map((lock) => found.get(lock)?.get(name));
  expect(results).toMatchObject([failure, failure, { verdict: 'pass' }]);
});
