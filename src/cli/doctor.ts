/**
 * `bench doctor`: shows which servers and features are available on this machine, and how to install the missing ones.
 */
import { accessSync, constants, existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { exitCodes } from '../contract/index.js';
import { machineTimes, threadTimes } from '../base/thread-times.js';
import { runOptions } from '../plan/options.js';
import { containerObstacle, dockerEngine } from '../servers/docker-engine.js';
import { clockShimAvailable } from '../servers/preload/clock.js';
import { fsyncShimAvailable } from '../servers/preload/fsync.js';
import type { Args } from './args.js';
import { print } from './terminal.js';
import { unpackNewest } from '../servers/install/apt-newest.js';
import { findNewestServers } from '../servers/install/newest-servers.js';
import { findPythonPackage, missingPythonPackage } from '../base/python-packages.js';
import { findPythonPackages, pythonPackages, unpackPythonPackages } from '../servers/install/apt-python.js';
import { backendNames, backends } from '../backends/registry.js';
import { findRedis } from '../backends/redis/redis-binary.js';
import type { Installation } from '../servers/install/installation.js';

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

/** A line break with the indentation of the column that shows the details. */
const indent = `\n${' '.repeat(26)}`;

export async function doctorCommand(args: Args): Promise<number> {
  const installations = await Promise.all(backendNames.map((name) => backends[name].installation()));
  if (args['install'] === true) await installMissing(installations);
  const redis = findRedis();
  const docker = await dockerEngine();
  const obstacle = await containerObstacle(docker);
  const findings: Finding[] = [
    { what: 'Node', ok: true, detail: process.version },
    ...installations.map(server),
    pythonLocks(),
    ...newestServers(),
    {
      what: 'containers',
      ok: obstacle === null,
      detail: obstacle?.reason ?? `Docker ${docker.reason}. simulate, compare and scorecard still need local servers`,
      remedy: `needed only to benchmark servers that are not installed. ${obstacle?.remedy}`,
    },
    resultsFolder(),
    {
      what: 'cores',
      ok: availableParallelism() >= 4,
      mark: 'few    ',
      detail: `${availableParallelism()}`,
      remedy:
        'with fewer than 4 cores, clients and servers compete for CPU, which inflates latencies.\n' +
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
      remedy: 'reports cannot show whether the lock, the servers or this machine is the bottleneck',
    },
  ];
  const lines = findings.map(
    ({ what, ok, mark, detail, remedy }) =>
      `${ok ? 'ok     ' : (mark ?? 'missing')}  ${what.padEnd(16)} ` +
      `${detail}${ok || remedy === undefined ? '' : `${indent}${remedy.replaceAll('\n', indent)}`}`,
  );
  await print(`${lines.join('\n')}\n`);
  return redis !== null || obstacle === null ? exitCodes.ok : exitCodes.environment;
}

function server(installation: Installation): Finding {
  const finding = { what: installation.title, remedy: installation.advice() };
  try {
    const result = installation.describe();
    return { ...finding, ok: 'found' in result, detail: 'found' in result ? result.found : result.missing };
  } catch (error) {
    return { ...finding, ok: false, detail: (error as Error).message };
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

/** Lists the latest server versions that `doctor --install` has downloaded, and shows how to use them. */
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
    detail: missing.length === 0 ? 'lockbench can inject clock faults and power failures' : missing[0],
    remedy:
      'in timed runs, the faults clock-jump, clock-drift, power-loss and slow-fsync need Linux and a C compiler.\nlockbench simulate needs neither for the first three',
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

/**
 * Installs the missing server programs and Python packages, and also the latest server releases. If a download fails,
 * prints the reason and continues.
 */
async function installMissing(installations: readonly Installation[]): Promise<void> {
  const python = { name: 'redis and kazoo for Python', find: findPythonPackages, unpack: unpackPythonPackages };
  for (const { name, find, unpack } of [...installations.flatMap(({ downloads }) => downloads), python]) {
    if (find() !== null) continue;
    try {
      const { path } = await unpack();
      await print(`installed ${name}: ${path}\n`);
    } catch (error) {
      await print(`${(error as Error).message}\n`);
    }
  }
  const newest = installations.flatMap((one) => one.newest);
  await unpackNewest(newest, (line) => print(`${line}\n`));
}
