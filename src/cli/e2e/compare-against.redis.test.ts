/** Compares the lock of a small app with its git history. `npm run bench:against` does this with all changes, many times. */
import { cpSync, existsSync, readdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import type { Result } from '../../contract/index.js';
import { App, changes, checksums, openingOf, type ChangeName } from '../../plan/revisions/app.testing.js';
import { growthKinds, type GrowthFigure } from '../../contract/growth.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { bench, makeTempFolder, removeTempFolders, runFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const command = 'compare ./our-lock.mjs --against main --env REDIS_URL --quiet'.split(' ');

function appWith(change?: ChangeName): App {
  const app = new App(makeTempFolder());
  if (change !== undefined) app.change(change);
  return app;
}

/** Runs lockbench, and checks that it changes nothing but the results in the folder of the app, and leaves no copy. */
async function withoutHarm(room: string, words: readonly string[]): Promise<Ended> {
  // With an outdated time stamp, some git commands that only seem to read rewrite the index.
  utimesSync(join(room, 'package.json'), 1, 1);
  const before = checksums(room);
  const temp = makeTempFolder();
  const ended = await bench(words, { room, env: { TMPDIR: temp } }).ended;
  expect(checksums(room)).toEqual(before);
  expect(readdirSync(temp).filter((name) => name.startsWith('lockbench-revision'))).toEqual([]);
  return ended;
}

function compare({ folder }: { readonly folder: string }, ...more: readonly string[]): Promise<Ended> {
  return withoutHarm(folder, [...command, ...(more.includes('--budget') ? [] : ['--budget', '0']), ...more]);
}

function expectSchema(document: AgainstDocument): void {
  const read = (name: string): object =>
    JSON.parse(
      readFileSync(new URL(`../../../../results/schema/${name}.schema.json`, import.meta.url), 'utf8'),
    ) as object;
  const ajv = new Ajv2020({ strict: true, allowUnionTypes: true, schemas: [read('summary'), read('compare')] });
  expect(ajv.validate(read('against'), document) || ajv.errors).toBe(true);
}

function storedIn(folder: string): AgainstDocument {
  return JSON.parse(readFileSync(join(runFolders(folder)[0]!, 'against.json'), 'utf8')) as AgainstDocument;
}

describe('compare --against', { timeout: 360_000 }, () => {
  eachCase(
    [long('a retry after 200 ms'), long('a connection for each lock')] as const,
    'names the cause of %s',
    async (name) => {
      const { code, out, err } = await compare(appWith(name));
      expect(code, out + err).toBe(changes[name].exitCode);
      expect(openingOf(out)).toMatch(changes[name].says);
      // Waiters that sleep longer send fewer commands, which is no improvement.
      expect(out).not.toContain('✓ improved');
    },
  );

  it('installs the packages of the revision, and marks the line for GitHub', { tags: ['long'] }, async () => {
    const app = appWith('a round trip in a package');
    const summary = join(app.folder, 'results.md');
    const env = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: summary, GITHUB_WORKSPACE: app.folder };
    const { code, out, err } = await bench(command, { room: app.folder, env }).ended;
    expect(code, out + err).toBe(4);
    expect(openingOf(out)).toMatch(changes['a round trip in a package'].says);
    expect(out).toMatch(/^Packages +tiny-lock 1\.0\.0 → 1\.1\.0$/m);
    expect(err).toContain('::error file=src/lock.mjs,line=12,');
    expect(readFileSync(summary, 'utf8')).toMatch(/round trips per uncontended acquire\W+1\W+2\b/);
    expect(app.git('status', '--porcelain')).toBe('?? results.md\n');
    expect(readdirSync(app.folder).filter((name) => name.startsWith('lockbench-revision'))).toEqual([]);
    const again = await bench(['report', runFolders(app.folder)[0]!], { room: app.folder }).ended;
    expect(openingOf(again.out)).toBe(openingOf(out));
    // Only the terminal of the run itself shows source code.
    const reports = [out, again.out, readFileSync(summary, 'utf8')];
    expect(reports.map((text) => /> 12 \|/.test(text))).toEqual([true, false, false]);
  });

  it('passes one more random number in virtual and in real time', { tags: ['long'] }, async () => {
    const options = ['--keys', '1', '--budget', '9s', '--threshold', 'cost.roundTrips<2', '--format', 'json'];
    const { code, out, err } = await compare(appWith('one more random number'), ...options);
    expect(code, out + err).toBe(0);
    const document = JSON.parse(out) as AgainstDocument;
    expectSchema(document);
    expect(document.realTime.map(({ keys }) => keys)).toEqual(['contended']);
    expect(document.exact.thresholds).toMatchObject([{ observed: 1, ok: true }]);
  });

  it('names the whole budget if it is too short, and claims nothing about real time', { tags: ['long'] }, async () => {
    const { code, out, err } = await compare(appWith('one more random number'), '--budget', '4s');
    expect(code, out + err).toBe(0);
    expect(openingOf(out)).toMatch(/^PASS .* Inconclusive: throughput/);
    expect(out.replace(/\s+/g, ' ')).toContain(
      '--budget 4s is too short: with these settings, a comparison takes at least 12s',
    );
  });

  it('says at once that the versions are identical, and still evaluates thresholds', { tags: ['long'] }, async () => {
    const app = appWith();
    const same = await compare(app, '--budget', '30s');
    expect(same.code, same.out + same.err).toBe(0);
    expect(same.out).toMatch(/^PASS .* identical\nSkipped: /);
    const { out, code } = await compare(app, '--threshold', 'cost.roundTrips<1', '--format', 'json');
    const document = JSON.parse(out) as AgainstDocument;
    expectSchema(document);
    expect([code, document]).toMatchObject([
      4,
      { isIdentical: true, realTime: [], exact: { thresholds: [{ observed: 1, ok: false }] } },
    ]);
  });

  it('finds more CPU time that a file with a relative path causes', { tags: ['long'] }, async () => {
    const app = appWith();
    app.replace('{ randomUUID }', '{ pbkdf2Sync, randomUUID }');
    app.replace('const free', "const rounds = Number((await import('node:fs')).readFileSync('rounds.txt'));\n$&");
    // Only the benchmark uses a TTL of 7 s. Virtual time would not see the work, but would have to wait for it.
    app.replace('const token', "if (ttlMs === 7000) pbkdf2Sync(key, '', rounds, 16, 'sha256');\n  $&");
    app.write({ 'rounds.txt': '1' });
    app.commit('A hash');
    app.write({ 'rounds.txt': '50000' });
    const { code, out, err } = await compare(app, '--ttl', '7s', '--budget', '20s', '--format', 'json');
    const document = JSON.parse(out) as AgainstDocument;
    expectSchema(document);
    const { why, metrics } = document.realTime[0]!;
    expect(metrics[0]?.change?.estimate, why).toBeLessThan(-0.5);
    expect([code, document.realTime], err).toMatchObject([4, [{ keys: 'free', verdict: 'regression' }]]);
  });

  it('measures free and contended keys, and counts the same costs again', { tags: ['long'] }, async () => {
    const app = appWith('one more random number');
    const first = await compare(app, '--format', 'json', '--budget', '18s');
    const document = JSON.parse(first.out) as AgainstDocument;
    expect(first.code, first.out).toBe(0);
    expectSchema(document);
    expect(document.realTime.map(({ keys }) => keys)).toEqual(['free', 'contended']);
    const second = await compare(app, '--format', 'json', '--threshold', 'cost.roundTrips<1');
    const { exact } = JSON.parse(second.out) as AgainstDocument;
    // The time of the server and the size of the heap are measured, so only their verdict repeats.
    const counted = (part: object): string =>
      JSON.stringify(part, (_, value: Partial<GrowthFigure> | null) =>
        value?.grows !== undefined && growthKinds[value.name!].isMeasured ? value.grows : value,
      );
    expect(JSON.parse(counted({ ...exact, thresholds: [] }))).toEqual(JSON.parse(counted(document.exact)));
    expect([second.code, exact.thresholds]).toMatchObject([4, [{ observed: 1, ok: false }]]);
  });

  it('tells a new bug from an old one, and accepts a cost', { tags: ['long'] }, async () => {
    const app = appWith('a release by plain DEL');
    const isNew = await compare(app);
    expect(isNew.code, isNew.out + isNew.err).toBe(5);
    expect(openingOf(isNew.out)).toMatch(changes['a release by plain DEL'].says);
    app.git('branch', '--force', 'main');
    changes['a listener for each lock'].make(app);
    const isOld = await compare(app, '--accept', 'cost.leaks');
    expect(isOld.code, isOld.out + isOld.err).toBe(0);
    expect(isOld.out).toMatch(/^PASS .* accepted regressions?, 1 existing bug[^]*uncommitted/);
  });

  const atStart = (app: App): void => app.replace('const free', "redis.del('the-lock').catch(() => {});\n$&");
  eachCase(
    [
      long([
        'a DEL at start',
        atStart,
        5,
        /^FAIL .* 1 new bug, 1 existing bug.* A new process sent DEL the-lock → 1 \(lock\.mjs:8\)/,
      ]),
      long([
        'a comment',
        (app: App) => app.replace('const free', '// The lines move down.\n$&'),
        0,
        /^PASS .*: no regression, 1 existing bug/,
      ]),
      long(['one more round trip', changes['one more round trip'].make, 4, /2 round trips instead of 1/]),
    ] as const,
    'beside an old release by plain DEL, evaluates %s',
    async (_, change, exitCode, sentence) => {
      const app = appWith('a release by plain DEL');
      app.git('branch', '--force', 'main');
      change(app);
      const { code, out, err } = await compare(app);
      expect(code, out + err).toBe(exitCode);
      expect(openingOf(out)).toMatch(sentence);
      expect(storedIn(app.folder).exact.oldMistakes.map(({ name }) => name)).toEqual(['late-release']);
    },
  );

  it('does not blame a pull request for lacking a later repair of main', { tags: ['long'] }, async () => {
    const app = appWith('one more round trip');
    app.git('branch', '--force', 'main');
    const base = app.git('rev-parse', 'main').slice(0, 8);
    app.change('a comment');
    app.openPullRequest();
    app.git('revert', '--no-edit', 'HEAD');
    const clone = app.cloneInto(makeTempFolder(), 'refs/pull/1/merge');
    cpSync(join(app.folder, 'node_modules'), join(clone.folder, 'node_modules'), { recursive: true });
    const { code, out, err } = await compare(clone);
    expect(code, out + err).toBe(0);
    expect(out).toContain(`main is ${base} (the merge base;`);
    expectSchema(storedIn(clone.folder));
  });

  it('does not pass until a workspace package is built in the copy', { tags: ['long'] }, async () => {
    const app = appWith();
    app.write({
      'src/package.json': '{ "name": "@shop/lock", "type": "module", "exports": "./dist/lock.mjs" }',
      'our-lock.mjs': "export default () => import('@shop/lock');",
    });
    app.commit('A workspace');
    app.link('node_modules/@shop/lock', '../../src');
    app.change('one more round trip');
    const build = 'mkdir src/dist && cp src/*.mjs src/dist && echo >> node_modules/tiny-lock/index.js && echo >> .env';
    app.run('sh', ['-c', build]);
    const unbuilt = await compare(app);
    expect(unbuilt.code, unbuilt.out + unbuilt.err).toBe(6);
    expect(unbuilt.out.replace(/\s+/g, ' ')).toMatch(
      /^INCONCLUSIVE our-lock .* Reason: in the checkout of main, .*'node_modules\/@shop\/lock\/dist\/lock.mjs'.* --build 'npm run build'\. /,
    );
    expectSchema(storedIn(app.folder));
    const built = await compare(app, '--build', build);
    expect(built.code, built.out + built.err).toBe(4);
  });

  it('has no baseline for a program only if main lacks its files', { tags: ['long'] }, async () => {
    const app = appWith();
    app.write({ 'new lock.py': '', 'new.json': '', 'dist/lock': '' });
    const whyNone = async (program: string): Promise<unknown> => {
      const { out, err } = await withoutHarm(app.folder, [
        'compare',
        `exec:${program}`,
        '--against',
        'main',
        '--dry-run',
      ]);
      expect(out, err).toContain('whyNoBaseline');
      return (JSON.parse(out) as AgainstDocument).whyNoBaseline;
    };
    expect(await whyNone('python3 "new lock.py"')).toBe('main does not have new lock.py yet');
    expect(await whyNone('node our-lock.mjs new.json')).toBeNull();
    expect(await whyNone('dist/lock')).toBeNull();
  });

  it('changes no file with --baseline FILE@git=main', { tags: ['long'] }, async () => {
    const words = 'compare --baseline ./our-lock.mjs@git=main --candidate ./our-lock.mjs --env REDIS_URL --budget 15s';
    const { folder } = appWith('a comment');
    const { out, err } = await withoutHarm(folder, words.split(' '));
    expect(out, err).toContain('report.html');
  });

  it('tests a lock that main does not have yet', { tags: ['long'] }, async () => {
    const app = appWith();
    app.git('rm', '--cached', 'our-lock.mjs');
    app.git('commit', '--message', 'No lock file');
    const { code, out, err } = await compare(app);
    expect(code, out + err).toBe(0);
    expect(out).toMatch(
      /^INCONCLUSIVE \(exit 0\) .*\n(Skipped: [^]*)?Reason: main does not have \.\/our-lock\.mjs yet/,
    );
  });

  it('refuses wrong arguments', { tags: ['long'] }, async () => {
    const { folder: room } = appWith();
    for (const [words, message] of [
      ['compare ./our-lock.mjs --against mian', /has no git revision mian[^]*Did you mean main\?/],
      ['compare ./our-lock.mjs', /no git revision to compare with/],
      ['compare redlock --against main', /--baseline redlock@git=main/],
      ['compare ./our-lock.mjs --against main --threshold errors==0', /one of these metrics: cost\./],
      ['compare ./our-lock.mjs --against main --threshold replay.failed<1%', /it needs --load FILE/],
      ['compare ./our-lock.mjs --against main --where a=b', /takes --where only with --against and --load FILE/],
      ['compare ./our-lock.mjs --against main --duration 5s', /takes --duration only with --against and --load FILE/],
    ] as const) {
      const { code, err } = await bench(words.split(' '), { room }).ended;
      expect([code, err], words).toEqual([2, expect.stringMatching(message)]);
    }
  });
});

it('FILE@git=REVISION is a lock of a run, whose plan can be repeated', { tags: ['long'] }, async () => {
  const { folder: room } = appWith('one more round trip');
  const words = '--strategy ./our-lock.mjs@git=main --env REDIS_URL --keys 1000 --duration 300ms --warmup 100ms';
  const more = ['--threshold', 'cost.commands==2', '--format', 'json'];
  const { code, out, err } = await bench([...words.split(' '), ...more], { room }).ended;
  expect(code, err).toBe(0);
  const [run] = (JSON.parse(out) as Result).runs;
  expect(run).toMatchObject({ strategy: 'our-lock@git=main', thresholds: [{ observed: 2 }] });
  expect(run!.commandsPerGrant).toBeCloseTo(2, 0);
  const plan = join(runFolders(room)[0]!, 'plan.json');
  const again = await bench(['--plan', plan, '--dry-run'], { room }).ended;
  expect([again.code, existsSync(plan)], again.err).toEqual([0, true]);
});
