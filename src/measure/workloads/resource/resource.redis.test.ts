import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result, RunResult, Verdict } from '../../../contract/index.js';
import {
  bench,
  makeTempFolder,
  processesIn,
  processesLeftIn,
  removeTempFolders,
  runFolders,
  type Ended,
} from '../../../cli/testing.js';
import { readResource } from '../../record/resource-rows.js';
import { eachCase, long } from '../../../base/cases.testing.js';
import { benchUntilHit } from '../../../faults/missed.testing.js';
import { commandOf } from '../../../base/processes.testing.js';

afterAll(removeTempFolders);

const short = ['--duration', '1s', '--warmup', '100ms', '--format', 'json'];
const runs = ({ out, err }: Ended): readonly RunResult[] => {
  expect(out, err).not.toBe('');
  return (JSON.parse(out) as Result).runs;
};
const verdict = ({ verdicts }: RunResult, check: string): Verdict['verdict'] | undefined =>
  verdicts.find((one) => one.check === check)?.verdict;

/**
 * Returns the source code of a lock strategy with fencing tokens. `token`: a JavaScript expression that can change each
 * token.
 */
function fencing(name: string, token: string): string {
  const file = (path: string): string => JSON.stringify(new URL(`../../../../${path}.js`, import.meta.url).href);
  return `
    import single from ${file('strategies/single')};
    import { standardCommands, SingleSession } from ${file('strategies/shared/single-session')};
    import { evalSha, script } from ${file('strategies/shared/scripts')};
    import { call } from ${file('strategies/shared/send')};
    const take = script('take-with-token', \`
      if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('INCR', 'fence ' .. KEYS[1]) end
      return 0\`);
    export default {
      ...single,
      name: ${JSON.stringify(name)},
      scripts: [...single.scripts, take],
      guarantees(options, topology) {
        const usual = single.guarantees(options, topology);
        return { ...usual, claims: { ...usual.claims, fences: true } };
      },
      async open([node], env, options) {
        const fences = new Map();
        const session = new SingleSession(node, env, options, {
          ...standardCommands(node, options.timeout),
          async take(key, token, ttlMs) {
            const { failure, reply } = await call(node.shared, evalSha(take, key, token, ttlMs), options.timeout);
            if (failure === null && reply > 0) fences.set(token, BigInt(reply));
            return { failure, reply: reply > 0 ? 1 : 0 };
          },
        });
        const acquire = session.acquire.bind(session);
        session.acquire = async (...args) => {
          const outcome = await acquire(...args);
          if (outcome.kind !== 'granted') return outcome;
          const fence = fences.get(outcome.grant.token);
          fences.delete(outcome.grant.token);
          outcome.grant.fence = ${token};
          return outcome;
        };
        return session;
      },
    };`;
}

function roomWith(name: string, token: string): string {
  const room = makeTempFolder();
  writeFileSync(join(room, `${name}.mjs`), fencing(name, token));
  return room;
}

describe('a run with the resource in a process of its own', () => {
  eachCase(
    ['inventory', long('counter'), long('payments'), long('scheduler'), long('dedup'), long('cache-fill')],
    'finds violations in the workload %s without a lock, and none with a lock',
    async (workload) => {
      const args = ['--strategy', 'single,none', '--workload', workload, '--resource', 'server', ...short];
      const running = bench(args);
      const ended = await running.ended;
      expect(ended.code).toBe(5);
      const [single, none] = runs(ended);
      expect([single.resource, single.harm?.count, none.harm!.count > 0]).toEqual(['server', 0, true]);
      // Computing a cache entry twice is allowed, so no check reports it.
      const costOnly = workload === 'cache-fill';
      for (const check of ['contiguity', 'lost-updates']) {
        expect(verdict(single, check)).toBe(costOnly ? undefined : 'pass');
        expect(verdict(none, check)).toBe(costOnly ? undefined : 'fail');
      }
      expect(single.verdicts.filter((one) => one.verdict === 'fail')).toEqual([]);
      const checked = await bench(['check', '--verbose', runFolders(running.room)[0]], { room: running.room }).ended;
      expect(checked.code).toBe(5);
      if (!costOnly) expect(checked.out).toMatch(/single [^]*\d+ checks passed[^]*none +FAILED: contiguity \(/);
    },
  );

  eachCase(
    [long('writes'), long('reads+writes')],
    'passes all checks with fencing of %s if tokens are in order',
    async (mode) => {
      const room = roomWith('fenced', 'fence');
      const args = ['--strategy', './fenced.mjs', '--workload', 'counter', '--keys', '2', '--fencing', mode, ...short];
      const ended = await bench(args, { room }).ended;
      const [run] = runs(ended);
      expect(run.verdicts.filter((one) => one.verdict === 'fail')).toEqual([]);
      expect(ended.code).toBe(0);
      expect([run.fencing, verdict(run, 'fencing-order'), run.harm?.count]).toEqual([mode, 'pass', 0]);
    },
  );

  eachCase(
    [
      ['in random order', '1n + fence * 7919n % 1009n', 'token-fell'],
      long(['used twice', '1n + fence / 2n', 'shared-token']),
      long(['missing', 'undefined', 'no-token']),
    ],
    'reports fencing tokens that are %s',
    async (_, token, what) => {
      const room = roomWith('odd', token);
      const args = ['--strategy', './odd.mjs', '--workload', 'counter', '--fencing', 'writes', ...short];
      const ended = await bench(args, { room }).ended;
      expect(ended.code).toBe(5);
      const [run] = runs(ended);
      expect(verdict(run, 'fencing-order')).toBe('fail');
      const { evidence } = run.verdicts.find(({ check }) => check === 'fencing-order')!;
      expect(evidence).toContainEqual(expect.objectContaining({ kind: 'resource', what }));
    },
    { tags: ['long'] },
  );

  // The tests of the fault `pause-before-write` cover the other modes of --fencing.
  it('loses no update with a pause between check and write, and with fencing writes', { tags: ['long'] }, async () => {
    const room = roomWith('fenced', 'fence');
    const fault = ['--fault', 'pause-before-write@300ms', '--ttl', '300ms', '--fencing', 'writes'];
    const args = ['--strategy', './fenced.mjs', '--workload', 'counter', '--workers', '2', ...fault];
    const ended = await benchUntilHit([...args, '--duration', '2s', '--warmup', '100ms', '--format', 'json'], { room });
    const [run] = runs(ended);
    expect(run.faults.map(({ whyNoEffect }) => whyNoEffect)).toEqual([null]);
    expect(ended.code).toBe(0);
    for (const check of ['mutual-exclusion', 'contiguity', 'lost-updates']) expect(verdict(run, check)).toBe('pass');
    expect(run.harm!.count).toBe(0);
  });

  it('refuses --fencing for a strategy without fencing tokens', async () => {
    const ended = await bench(['--strategy', 'single', '--workload', 'counter', '--fencing', 'writes']).ended;
    expect(ended.code).toBe(2);
    expect(ended.err).toContain('with single, because this strategy does not create fencing tokens');
  });

  it('completes the record when the run is interrupted, and leaves no process behind', { tags: ['long'] }, async () => {
    const args = [
      '--strategy',
      'single',
      '--workload',
      'inventory',
      '--resource',
      'server',
      '--keys',
      '1',
      '--duration',
      '30s',
    ];
    const running = bench([...args, '--format', 'json']);
    // The first progress line with figures appears two seconds after the warm-up.
    await running.says('violations');
    running.kill('SIGINT');
    const ended = await running.ended;
    expect(ended.code).toBe(130);
    expect(verdict(runs(ended)[0], 'contiguity')).toBe('pass');
    const history = join(runFolders(running.room)[0], 'history');
    const [round] = readdirSync(history);
    const { rows, cut } = readResource(join(history, round))!;
    expect([rows.count > 20, cut]).toEqual([true, []]);
    expect(processesIn(running.room)).toEqual([]);
  });

  it(
    'ends the resource if lockbench is killed, and reports the run as invalid if the resource is killed',
    { tags: ['long'] },
    async () => {
      const args = [
        '--strategy',
        'single',
        '--workload',
        'inventory',
        '--resource',
        'server',
        '--keys',
        '1',
        '--format',
        'json',
      ];
      const isResource = (pid: number): boolean => commandOf(pid).includes('resource/server-main');
      const killed = bench([...args, '--duration', '30s']);
      await killed.says('measuring');
      await expect.poll(() => processesIn(killed.room).some(isResource), { timeout: 30_000 }).toBe(true);
      const [pid] = processesIn(killed.room).filter(isResource);
      killed.kill('SIGKILL');
      await killed.ended;
      expect(await processesLeftIn(killed.room)).toEqual([]);
      expect(commandOf(pid)).toBe('');

      const invalid = bench([...args, '--duration', '6s']);
      // The first progress line with figures shows that the measurement has begun.
      await invalid.says('violations');
      process.kill(processesIn(invalid.room).find(isResource)!, 'SIGKILL');
      const ended = await invalid.ended;
      expect(ended.code).toBe(6);
      const result = JSON.parse(ended.out) as Result;
      expect(result.partial).toBe(true);
      expect(verdict(result.runs[0], 'contiguity')).toBe('undecided');
      expect(verdict(result.runs[0], 'lost-updates')).toBe('undecided');
    },
  );
});
