/** No command prints or stores the values that a user's code exchanges with Redis. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { git } from '../../plan/revisions/git.js';
import { bench, removeTempFolders } from '../testing.js';
import { expectNoLeak, reports, roomWith, runWithoutLeak } from './private-values.testing.js';

afterAll(removeTempFolders);

const [file, appFile] = ['private-values.mjs', 'private-values.calls.mjs'];
const [lock, app] = [file, appFile].map((name) => `./${name} --env REDIS_URL`);
const load = '--stories 0 --keys 1 --workers 2 --warmup 0';
const story = '--story ttl=1000,p1@0+50,p2@0+50';
const long = { tags: ['long'] };

describe('a made-up secret is in no output or file', { timeout: 180_000 }, () => {
  it.for(['process', 'thread'])('of a benchmark with --isolate %s, whose workers share placeholders', async (kind) => {
    // Only an overlap shows the commands of both workers, and it needs two requests at the same moment.
    const contention = '--contenders 1 --think 0 --retry fixed:1ms';
    const command = `${lock} ${load} ${contention} -d 1500ms --isolate ${kind} --verbose ${reports}`;
    const { code, out, err } = await runWithoutLeak(roomWith(file), command);
    expect(code, err).toBe(5);
    const [first, second] = [0, 1].map((at) => new RegExp(`w${at}\\.0: SET <\\d>:KEY (<\\d>) PX 2000`).exec(out)?.[1]);
    expect([first, second], out).toEqual([expect.stringMatching(/<\d>/), first]);
  });

  it('of a benchmark that Ctrl-C ends', long, async () => {
    const room = roomWith(file);
    const running = bench(`${lock} ${load} -d 60s ${reports}`.split(' '), { room });
    await running.says(/% overall/);
    running.kill('SIGINT');
    expectNoLeak(room, await running.ended);
  });

  it('of a benchmark whose worker is killed', long, async () => {
    const { out } = await runWithoutLeak(roomWith(file), `${lock} ${load} -d 4s --fault crash-holder ${reports}`);
    expect(out).toContain('crash-holder');
  });

  it('of a simulation, which shows a shared token and is the same each time', async () => {
    const simulate = () => runWithoutLeak(roomWith(file), `simulate ${lock} ${story} ${reports}`);
    const [first, second] = [await simulate(), await simulate()].map(({ out }) => out.match(/ sends .*/g));
    expect(first?.join('\n')).toMatch(/SET <1>:the-lock (<\d>) PX 1000[^]*SET <1>:the-lock \1 PX 1000/);
    expect(second).toEqual(first);
  });

  it('of a simulation on the wall clock', long, async () => {
    const command = `simulate ${lock} --real-time --story ttl=1000,p1@0+2500,p2@1200+2500 ${reports}`;
    const { out } = await runWithoutLeak(roomWith(file), command);
    expect(out).toMatch(/ sends DEL <\d>:the-lock → /);
  });

  it.for([file, appFile])('of a comparison of %s', long, async (name) => {
    const room = roomWith(name);
    writeFileSync(join(room, '.gitignore'), 'node_modules\nresults');
    writeFileSync(join(room, 'package.json'), '{}');
    for (const command of ['init -b main', 'add .', '-c user.name=x -c user.email=x@x commit -m main'])
      await git(room, command.split(' '));
    writeFileSync(join(room, name), '// Changed\n', { flag: 'a' });
    const command = `compare ./${name} --env REDIS_URL --against main --verbose ${reports}`;
    expect((await runWithoutLeak(room, command)).out).toMatch(/existing/);
  });

  it('of a scorecard', { ...long, timeout: 600_000 }, async () => {
    const { code, err } = await runWithoutLeak(roomWith(file), `scorecard ${lock} --strategy none ${reports}`);
    expect(code, err).toBe(5);
  });

  it("of an application test's commands, whose data stays readable", async () => {
    const { out } = await runWithoutLeak(roomWith(appFile), `simulate ${app} --verbose ${reports}`);
    expect(out).toMatch(/set session:<1>:1 NX/);
    expect(out).toMatch(/leave the key points:1 .*5/);
  });

  it("of an application's load test", long, async () => {
    const { out } = await runWithoutLeak(roomWith(appFile), `${app} --warmup 0 -d 500ms --verbose ${reports}`);
    expect(out).toMatch(/session:<1>:\d/);
  });

  it('of recorded traffic', async () => {
    const room = roomWith();
    const keys = ['user1@example.com', '+491701234567', 'sk_live_abcdefghijklmnop', 'evt_1001'];
    const rows = Array.from({ length: 40 }, (_, at) => `${at * 10},${keys[at % 4]},2,DE89 3704 0044 0532 0130 00`);
    writeFileSync(join(room, 'log.csv'), ['time_ms,key,duration_ms,iban', ...rows].join('\n'));
    const command = `--strategy single --load log.csv --warmup 0 ${reports}`;
    const { out } = await runWithoutLeak(room, `${command} --format json`);
    expect(JSON.parse(out)).toMatchObject({ runs: [{ load: { keyNames: ['<1>', '<2>', '<3>', 'evt_1001'] } }] });
    const { err } = await runWithoutLeak(room, `${command} --columns key=key`);
    expect(err).toMatch(/key +"<1>"\n.*duration_ms +"2"\n.*iban +"<2>"/);
  });
});
