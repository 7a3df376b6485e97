/**
 * `bench doctor`: shows which servers and features are available on this machine, and how to install the missing ones.
 */
import { execFileSync } from 'node:child_process';
import { accessSync, constants, existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { exitCodes } from '../contract/index.js';
import { machineTimes, threadTimes } from '../base/thread-times.js';
import { runOptions } from '../plan/options.js';
import { dockerEngine } from '../servers/docker-engine.js';
import { etcdVersion, findEtcd, noEtcd } from '../backends/etcd/etcd-binary.js';
import { noPostgres, findPostgres } from '../backends/postgres/postgres-binary.js';
import { noRedis, findRedis } from '../backends/redis/redis-binary.js';
import { noZookeeper, findZookeeper, findZookeeperJars } from '../backends/zookeeper/zookeeper-jars.js';
import { clockShimAvailable } from '../servers/preload/clock.js';
import { fsyncShimAvailable } from '../servers/preload/fsync.js';
import { withLibraries } from '../servers/program-binary.js';
import type { Args } from './args.js';
import { print } from './terminal.js';
import { newestEtcd, unpackEtcd } from '../backends/etcd/apt-etcd.js';
import { newestZookeeper, unpackJava, unpackZookeeper } from '../backends/zookeeper/apt-zookeeper.js';
import { newestPostgres, unpackPostgres } from '../backends/postgres/apt-postgres.js';
import { newestRedis, newestValkey, unpackRedis } from '../backends/redis/apt-redis.js';
import { unpackNewest } from '../servers/install/apt-newest.js';
import { findNewestServers } from '../servers/install/newest-servers.js';
import { findJava } from '../backends/zookeeper/java-binary.js';
import { findPythonPackage, missingPythonPackage } from '../base/python-packages.js';
import { findPythonPackages, pythonPackages, unpackPythonPackages } from '../servers/install/apt-python.js';

interface Finding {
  readonly what: string;
  readonly ok: boolean;
  /**
   * Word that is printed if `ok` is false. It has seven characters, so that the lines are aligned. Default: "missing"
   */
  readonly mark?: string;
  readonly detail: string;
  readonly remedy?: string;
}

/** Starts another line in the column of the details. */
const indent = `\n${' '.repeat(26)}`;

export async function doctorCommand(args: Args): Promise<number> {
  if (args['install'] === true) await installMissing();
  const redis = findRedis();
  const docker = await dockerEngine();
  const findings: Finding[] = [
    nodeVersion(),
    {
      what: 'redis-server',
      ok: redis !== null,
      detail: redis === null ? 'none found' : `${redis.path} ${versionOf(redis.path, redis.libraryPath)}`,
      remedy: noRedis('').hint,
    },
    postgres(),
    etcd(),
    zookeeper(),
    pythonLocks(),
    ...newestServers(),
    {
      what: 'Docker engine',
      ok: docker.available,
      detail: docker.reason,
      remedy: 'Docker is needed only to run servers in containers',
    },
    resultsFolder(),
    {
      what: 'cores',
      ok: availableParallelism() >= 4,
      mark: 'few    ',
      detail: `${availableParallelism()}`,
      remedy:
        'with fewer than 4 cores, programs wait for each other, and the measured latencies are too high.\n' +
        'You can still compare locks with each other',
    },
    shims(),
    {
      what: 'CPU accounting',
      ok: machineTimes() !== null && threadTimes() !== null,
      detail:
        machineTimes() !== null && threadTimes() !== null
          ? 'lockbench can measure CPU time, and how long threads wait for a core'
          : 'lockbench cannot measure CPU time on this system',
      remedy: 'reports cannot show whether the lock, the servers or this machine limits the speed',
    },
  ];
  const lines = findings.map(
    ({ what, ok, mark, detail, remedy }) =>
      `${ok ? 'ok     ' : (mark ?? 'missing')}  ${what.padEnd(16)} ` +
      `${detail}${ok || remedy === undefined ? '' : `${indent}${remedy.replaceAll('\n', indent)}`}`,
  );
  await print(`${lines.join('\n')}\n`);
  return redis !== null || docker.available ? exitCodes.ok : exitCodes.environment;
}

function postgres(): Finding {
  const remedy = `PostgreSQL is needed only to test locks on PostgreSQL\n${noPostgres('').hint}`;
  try {
    const found = findPostgres();
    const detail =
      found === null
        ? 'none found'
        : `${found.postgres} ${versionOf(found.postgres, found.libraryPath)} (${found.origin})`;
    return { what: 'PostgreSQL', ok: found !== null, detail, remedy };
  } catch (error) {
    return { what: 'PostgreSQL', ok: false, detail: (error as Error).message, remedy };
  }
}

function etcd(): Finding {
  const remedy = `etcd is needed only to test locks on etcd\n${noEtcd('').hint}`;
  try {
    const found = findEtcd();
    const detail =
      found === null ? 'none found' : `${found.path} ${etcdVersion(found) ?? '(does not start)'} (${found.origin})`;
    return { what: 'etcd', ok: found !== null, detail, remedy };
  } catch (error) {
    return { what: 'etcd', ok: false, detail: (error as Error).message, remedy };
  }
}

function zookeeper(): Finding {
  const remedy = `ZooKeeper is needed only to test locks on ZooKeeper\n${noZookeeper('').hint}`;
  try {
    const found = findZookeeper();
    if ('missing' in found) return { what: 'ZooKeeper', ok: false, detail: found.missing, remedy };
    const { java, classPath, origin } = found;
    return { what: 'ZooKeeper', ok: true, detail: `${classPath} (${origin}), with the Java program ${java.path}` };
  } catch (error) {
    return { what: 'ZooKeeper', ok: false, detail: (error as Error).message, remedy };
  }
}

function pythonLocks(): Finding {
  const installed = pythonPackages.flatMap((name) => findPythonPackage(name) ?? []);
  const missing = pythonPackages.find((name) => findPythonPackage(name) === null);
  const names = installed.map(({ name, version, python }) => `${name} ${version} (for ${python})`).join(', ');
  return {
    what: 'Python packages',
    ok: missing === undefined,
    detail: names === '' ? 'none found' : names,
    remedy: `Python packages are needed only to test the locks redis-py and kazoo\n${missingPythonPackage(missing ?? '').hint}`,
  };
}

/** Lists the newest servers, with the environment variable that chooses each of them. */
function newestServers(): readonly Finding[] {
  const lines = findNewestServers().map(
    ({ name, version, variable, path }) => `${`${name} ${version}`.padEnd(18)} to use it, set ${variable}=${path}`,
  );
  return lines.length === 0 ? [] : [{ what: 'newest servers', ok: true, detail: lines.join(indent) }];
}

/** Checks whether lockbench can simulate wrong clocks and power failures on this machine. */
function shims(): Finding {
  const clock = clockShimAvailable();
  const fsync = fsyncShimAvailable();
  const missing = [clock, fsync].flatMap((one) => (one.available ? [] : [one.reason]));
  return {
    what: 'clocks and disks',
    ok: missing.length === 0,
    mark: 'limited',
    detail: missing.length === 0 ? 'lockbench can simulate wrong clocks and power failures' : missing[0],
    remedy:
      'in real time, the faults clock-jump, clock-drift and power-loss need Linux and a C compiler.\nThe command simulate plays them without',
  };
}

function nodeVersion(): Finding {
  const [major, minor] = process.versions.node.split('.').map(Number);
  return {
    what: 'Node',
    ok: major > 20 || (major === 20 && minor >= 19),
    detail: process.version,
    remedy: 'lockbench needs Node 20.19 or newer',
  };
}

function resultsFolder(): Finding {
  const folder = runOptions.out.default as string;
  try {
    accessSync(existsSync(folder) ? folder : '.', constants.W_OK);
    return { what: 'results folder', ok: true, detail: `lockbench can write to ${folder}/` };
  } catch (error) {
    return {
      what: 'results folder',
      ok: false,
      detail: (error as Error).message,
      remedy: 'choose another folder with --out DIR',
    };
  }
}

function versionOf(path: string, libraryPath: string | null): string {
  const env = { ...process.env, ...withLibraries(libraryPath) };
  try {
    const output = execFileSync(path, ['--version'], { encoding: 'utf8', timeout: 2000, env });
    return /v=(\S+)/.exec(output)?.[1] ?? /\) (\S+)/.exec(output)?.[1] ?? '';
  } catch {
    return '(does not start)';
  }
}

/** Programs that `bench doctor --install` downloads if they are missing. */
const programs = [
  { name: 'Redis', find: findRedis, unpack: unpackRedis },
  { name: 'PostgreSQL', find: findPostgres, unpack: unpackPostgres },
  { name: 'etcd', find: findEtcd, unpack: unpackEtcd },
  { name: 'ZooKeeper', find: findZookeeperJars, unpack: unpackZookeeper },
  { name: 'Java', find: findJava, unpack: unpackJava },
  { name: 'redis and kazoo for Python', find: findPythonPackages, unpack: unpackPythonPackages },
] as const;

/**
 * Installs the missing programs, and the newest servers beside them. If one of them cannot be installed, prints the
 * reason and continues with the next one.
 */
async function installMissing(): Promise<void> {
  for (const { name, find, unpack } of programs) {
    if (find() !== null) continue;
    try {
      const { path } = await unpack();
      await print(`installed ${name}: ${path}\n`);
    } catch (error) {
      await print(`${(error as Error).message}\n`);
    }
  }
  const newest = [newestRedis, newestValkey, newestEtcd, newestZookeeper, newestPostgres];
  await unpackNewest(newest, (line) => print(`${line}\n`));
}
