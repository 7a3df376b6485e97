/** Entry point of a child process that runs jobs with a user's lock, one after the other, and counts their costs. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { lockServersAt } from '../../../backends/registry.js';
import { answerRequests } from '../../../user-code/child-process.js';
import { delay } from '../../../base/clock.js';
import { countWaits } from '../../../rules/server-waits.js';
import { loadSqlParser } from '../../../base/sql/parse-sql.js';
import { loadLockModule } from '../../../user-code/lock-file.js';
import { errorOf } from '../../../user-code/user-code.js';
import { LockbenchError, type JobCommand, type ModuleLock } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import type { LockSource } from '../../real-time/protocol.js';
import { nameServers } from '../named-servers.js';
import { JobRequests, type JobRequest } from './job-requests.js';
import { acquire } from './take-lock.js';

interface OpenRequest {
  readonly kind: 'open';
  readonly strategy: LockSource;
  readonly endpoints: readonly NodeEndpoint[];
  /** True to lead the lock's connections through this process, because another program or thread opens them. */
  readonly isForwarded: boolean;
}

interface RunRequest {
  readonly kind: 'run' | 'count';
  /** The lock name of each job. */
  readonly names: readonly string[];
  readonly ttlMs: number;
}

export interface CountedJob {
  readonly acquireWaits: number;
  readonly releaseWaits: number;
  readonly connections: number;
  readonly commands: readonly JobCommand[];
}

export type JobsRequest = OpenRequest | RunRequest;
export interface JobsAnswer {
  readonly kind: 'done';
  readonly jobs: readonly CountedJob[];
}

/** A request that the lock sends during this time without a job is a heartbeat. */
const idleMs = 300;
/** Time for the requests that a call has not waited for. */
const pauseMs = 10;
const waitOptions = { longestHoldMs: 100, ignored: new WeakSet<Socket>() };

let lock: ModuleLock;
let requests: JobRequests;

/** Starts a proxy for a server, and returns its address. */
async function forward(endpoint: NodeEndpoint): Promise<NodeEndpoint> {
  const host = '127.0.0.1';
  const proxy = createServer({ noDelay: true }, (client) => {
    waitOptions.ignored.add(client);
    pipeline(client, connect({ host: endpoint.host, port: endpoint.port, noDelay: true }), client, () => {});
  });
  await once(proxy.listen(0, host), 'listening');
  return { ...endpoint, host, port: (proxy.address() as AddressInfo).port };
}

async function open({ strategy, endpoints, isForwarded }: OpenRequest): Promise<void> {
  if (strategy.backend === 'postgres') await loadSqlParser();
  const servers = lockServersAt(isForwarded ? await Promise.all(endpoints.map(forward)) : endpoints, strategy.backend);
  const refuse = (error: Error): void =>
    process.nextTick(() => {
      throw error;
    });
  nameServers(strategy, servers, refuse, endpoints);
  requests = new JobRequests(strategy.backend, endpoints);
  const module = await loadLockModule(strategy.file ?? '');
  if (module === null) throw new Error('the file exports a full strategy');
  lock = await module(servers);
}

const senderOf = ({ name, origin }: JobRequest): string => `${name} ${origin?.file}:${origin?.line}`;

async function countJob(lockName: string, ttlMs: number, heartbeats: ReadonlySet<string>): Promise<CountedJob> {
  const commandsSince = (tripsBefore: number, isRelease: boolean): readonly JobCommand[] =>
    requests
      .take()
      .filter((one) => one.text.includes(lockName) || !heartbeats.has(senderOf(one)))
      .map(({ name, origin, roundTrip }) => ({ name, origin, isRelease, roundTrip: tripsBefore + roundTrip }));
  const connectionsBefore = requests.connections;
  const acquired = await countWaits(() => acquire(lock, lockName, ttlMs), waitOptions);
  await delay(pauseMs);
  const toAcquire = commandsSince(0, false);
  const released = await countWaits(acquired.result, waitOptions);
  await delay(pauseMs);
  return {
    acquireWaits: acquired.waits,
    releaseWaits: released.waits,
    connections: requests.connections - connectionsBefore,
    commands: [...toAcquire, ...commandsSince(acquired.waits, true)],
  };
}

async function countJobs({ names, ttlMs }: RunRequest): Promise<readonly CountedJob[]> {
  // The last job of the warm-up may still send requests.
  await delay(idleMs);
  requests.take();
  await delay(idleMs);
  const heartbeats = new Set(requests.take().map(senderOf));
  const jobs: CountedJob[] = [];
  for (const name of names) jobs.push(await countJob(name, ttlMs, heartbeats));
  return jobs;
}

async function runJobs({ names, ttlMs }: RunRequest): Promise<void> {
  for (const name of names) {
    const release = await acquire(lock, name, ttlMs);
    await release();
  }
}

answerRequests(async (request: JobsRequest): Promise<JobsAnswer> => {
  try {
    if (request.kind === 'count') return { kind: 'done', jobs: await countJobs(request) };
    await (request.kind === 'open' ? open(request) : runJobs(request));
    return { kind: 'done', jobs: [] };
  } catch (error) {
    throw new LockbenchError('BAD_PLUGIN', `the lock failed at the real server: ${errorOf(error).text}`);
  }
});
