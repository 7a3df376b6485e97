/** The steps of a client process that run jobs with a user's lock, one after the other, and count their costs. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { delay } from '../../../base/clock.js';
import { countWaits } from '../../../rules/server-waits.js';
import type { JobCommand, ModuleLock } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import type { JobRequest, JobRequests } from './job-requests.js';
import { acquire, type Release } from './take-lock.js';

export interface CountedJob {
  readonly acquireWaits: number;
  readonly releaseWaits: number;
  readonly connections: number;
  readonly commands: readonly JobCommand[];
}

/** A request that the lock sends during this time without a job is a heartbeat. */
const idleMs = 300;
/** Time for the requests that a call has not waited for. */
const pauseMs = 10;
const waitOptions = { longestHoldMs: 100, ignored: new WeakSet<Socket>() };

/** Starts a proxy for a server, and returns its address. */
export async function forward(endpoint: NodeEndpoint): Promise<NodeEndpoint> {
  const host = '127.0.0.1';
  const proxy = createServer({ noDelay: true }, (client) => {
    waitOptions.ignored.add(client);
    pipeline(client, connect({ host: endpoint.host, port: endpoint.port, noDelay: true }), client, () => {});
  });
  await once(proxy.listen(0, host), 'listening');
  return { ...endpoint, host, port: (proxy.address() as AddressInfo).port };
}

const senderOf = ({ name, origin }: JobRequest): string => `${name} ${origin?.file}:${origin?.line}`;

async function countJob(
  take: () => Promise<Release>,
  requests: JobRequests,
  isOfJob: (request: JobRequest) => boolean,
): Promise<CountedJob> {
  const commandsSince = (tripsBefore: number, isRelease: boolean): readonly JobCommand[] =>
    requests
      .take()
      .filter(isOfJob)
      .map(({ name, origin, roundTrip }) => ({ name, origin, isRelease, roundTrip: tripsBefore + roundTrip }));
  const connectionsBefore = requests.connections;
  const acquired = await countWaits(take, waitOptions);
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

export async function countJobs(
  lock: ModuleLock,
  requests: JobRequests,
  names: readonly string[],
  ttlMs: number,
): Promise<readonly CountedJob[]> {
  // The last job of the warm-up may still send requests.
  await delay(idleMs);
  requests.take();
  await delay(idleMs);
  const heartbeats = new Set(requests.take().map(senderOf));
  const jobs: CountedJob[] = [];
  for (const name of names) {
    const isOfJob = (one: JobRequest): boolean => one.text.includes(name) || !heartbeats.has(senderOf(one));
    jobs.push(await countJob(() => acquire(lock, name, ttlMs), requests, isOfJob));
  }
  return jobs;
}
