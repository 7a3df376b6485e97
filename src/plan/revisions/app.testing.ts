/** Test fixture: a small app in a git repository. Each change is committed on its own branch from main. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const lock = `import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import { take } from 'tiny-lock';
import { retryMs } from './settings.mjs';

const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  while (!(await take(redis, key, token, ttlMs))) {
    await sleep(retryMs * (0.5 + Math.random()));
  }
  try {
    return await job();
  } finally {
    await redis.eval(free, 1, key, token);
  }
}

export const close = () => redis.quit();
`;

const tinyLock = (before: string): string => `export async function take(redis, key, token, ttlMs) {
  ${before}
  return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK';
}`;

export class Repository {
  constructor(readonly folder: string) {}

  git(...words: readonly string[]): string {
    const settings = [
      'user.name=shop',
      'user.email=shop@example.com',
      'commit.gpgsign=false',
      'protocol.file.allow=always',
    ];
    return this.run('git', [...settings.flatMap((one) => ['-c', one]), ...words]);
  }

  commit(message: string): void {
    this.git('add', '--all');
    this.git('commit', '--message', message);
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, path)), { recursive: true });
      writeFileSync(join(this.folder, path), text);
    }
  }

  replace(old: string | RegExp, text: string, path = 'src/lock.mjs'): void {
    const before = readFileSync(join(this.folder, path), 'utf8');
    const after = before.replace(old, text);
    if (after === before) throw new Error(`${path} does not contain ${old}`);
    this.write({ [path]: after });
  }

  link(path: string, target: string): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true });
    symlinkSync(target, join(this.folder, path));
  }

  /** Merges the current branch as GitHub does for a pull request, and then checks out main. */
  openPullRequest(): void {
    const change = this.git('rev-parse', 'HEAD').trim();
    this.git('checkout', '--detach', 'main');
    this.git('merge', '--no-ff', '--message', 'Merge', change);
    this.git('update-ref', 'refs/pull/1/merge', 'HEAD');
    this.git('checkout', 'main');
  }

  /** Makes a clone as actions/checkout does: it has one commit, no branch, and a detached HEAD. */
  cloneInto(folder: string, ref: string): Repository {
    const clone = new Repository(folder);
    clone.git('init');
    clone.git('remote', 'add', 'origin', `file://${this.folder}`);
    clone.git('fetch', '--depth=1', 'origin', ref);
    clone.git('checkout', '--detach', 'FETCH_HEAD');
    return clone;
  }

  run(program: string, words: readonly string[]): string {
    return execFileSync(program, words, { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' });
  }
}

/** Returns a checksum for each file and link below a folder, also in .git and node_modules. Leaves out `results`. */
export function checksums(folder: string, below = ''): readonly string[] {
  return readdirSync(join(folder, below), { withFileTypes: true }).flatMap((entry) => {
    const path = join(below, entry.name);
    if (entry.isDirectory()) return path === 'results' ? [] : [path, ...checksums(folder, path)];
    const content = entry.isSymbolicLink() ? readlinkSync(join(folder, path)) : readFileSync(join(folder, path));
    return `${path} ${createHash('sha256').update(content).digest('hex')}`;
  });
}

export class App extends Repository {
  /** Creates the branch main. */
  constructor(folder: string) {
    super(folder);
    this.write({
      '.gitignore': 'node_modules\nresults\ndist\nlockbench-*\nnode-compile-cache\n',
      'package.json': '{ "name": "shop", "type": "module" }',
      'our-lock.mjs': "export { withLock, close } from './src/lock.mjs';\n",
      'src/lock.mjs': lock,
      'src/settings.mjs': 'export const retryMs = 20;\n',
    });
    this.git('init', '--initial-branch=main');
    this.install('1.0.0', tinyLock(''));
    this.commit('A lock');
  }

  /** Installs a version of the package tiny-lock from a packed file, so that no registry is needed. */
  install(version: string, source: string): void {
    const manifest = JSON.stringify({ name: 'tiny-lock', version, type: 'module', exports: './index.js' });
    this.write({ 'vendor/package/package.json': manifest, 'vendor/package/index.js': source });
    const packed = `vendor/tiny-lock-${version}.tgz`;
    this.run('tar', ['-czf', packed, '-C', 'vendor', 'package']);
    rmSync(join(this.folder, 'vendor', 'package'), { recursive: true });
    this.run('npm', ['install', '--offline', '--no-audit', '--no-fund', `./${packed}`]);
  }

  /** Commits the named change on a new branch, and leaves this branch checked out. */
  change(name: ChangeName): void {
    this.git('checkout', '-b', name.replaceAll(' ', '-'), 'main');
    changes[name].make(this);
    this.commit(name);
  }
}

interface Change {
  make(app: App): void;
  readonly exitCode: number;
  /** Matches `openingOf` the report. */
  readonly says: RegExp;
}

const token = 'const token = randomUUID();';
const harmless = {
  exitCode: 0,
  says: /^PASS our-lock against main: no regression/,
};

export const changes = {
  'a comment': { ...harmless, make: (app) => app.replace('or 0"', 'or 0 -- Only the holder may free the lock."') },
  'a renamed variable': { ...harmless, make: (app) => app.replace(/token/g, 'owner') },
  'one more random number': {
    ...harmless,
    make: (app) => app.replace('randomUUID()', 'randomUUID() + Math.random().toString(36)'),
  },
  'one more round trip': {
    make: (app) => app.replace(token, `${token}\n  await redis.exists(key);`),
    exitCode: 4,
    says: /^FAIL .* 2 round trips instead of 1 .* Cause lock\.mjs:12 sends EXISTS\.$/,
  },
  'a retry after 200 ms': {
    make: (app) => app.replace('20', '200', 'src/settings.mjs'),
    exitCode: 4,
    says: /^FAIL .* p90 wait .* Cause lock\.mjs:13 retries after [12]\d\dms instead of after [12]\dms\.$/,
  },
  'a retry without a delay': {
    make: (app) => app.replace(/await sleep.*/, ''),
    exitCode: 4,
    says: /^FAIL .* a waiter sends 1,000 commands per second .* Cause lock\.mjs:12 retries immediately/,
  },
  'a listener for each lock': {
    make: (app) => app.replace(token, `${token}\n  redis.setMaxListeners(0).on('close', () => token);`),
    exitCode: 4,
    says: /^FAIL .* 1,000 jobs leak 1,000 listeners .* Cause lock\.mjs:12 creates the listeners\.$/,
  },
  'a connection for each lock': {
    make: (app) => app.replace(token, `${token}\n  redis.duplicate().on('error', () => {});`),
    exitCode: 4,
    says: /^FAIL .* 1,000 jobs leak 1,000 connections/,
  },
  'a round trip in a package': {
    make: (app) => app.install('1.1.0', tinyLock('if (await redis.exists(key)) return false;')),
    exitCode: 4,
    says: /^FAIL .* 2 round trips instead of 1 .* Cause tiny-lock 1\.1\.0 \(before: 1\.0\.0\), called in lock\.mjs:12, sends EXISTS\.$/,
  },
  'a release by plain DEL': {
    make: (app) => app.replace(/redis\.eval.*/, 'redis.del(key);'),
    exitCode: 5,
    says: /^FAIL .* new bug \[late-release\]: .* Cause Client A sent DEL .*lock\.mjs:18/,
  },
} as const satisfies Record<string, Change>;
export type ChangeName = keyof typeof changes;

/** Returns the verdict of a report and its first diagnostic, on one line and without the code frame. */
export function openingOf(report: string): string {
  const [top, next = ''] = report.split('\n\n');
  const diagnostic = /^[a-z ]+ \[/.test(next) ? next.replace(/^[ >]+\d+ \|.*$/gm, '') : '';
  return `${top.split('\n')[0]} ${diagnostic}`.replace(/\s+/g, ' ').trim();
}
