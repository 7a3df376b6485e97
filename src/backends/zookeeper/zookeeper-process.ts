/**
 * Starts ZooKeeper servers. ZooKeeper does not report its process ID. lockbench therefore recognises its own servers by
 * their working folder, which the ZooKeeper command `envi` returns.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nowMs } from '../../base/clock.js';
import { sendAdminCommand, modeIn } from './zookeeper-four-letter-words.js';
import type { Endpoint, Persistence } from '../../contract/index.js';
import type { Peers } from '../../servers/backend-servers.js';
import { failureTimer } from './failure-timer.js';
import { foreignPid, type PidRequest, type ServerPlace, type ServerProgram } from '../../servers/server-process.js';
import { giveToServerUser } from '../../servers/server-user.js';
import type { ZookeeperJars } from './zookeeper-jars.js';
import { freeAddress } from '../../servers/free-port.js';

const host = '127.0.0.1';
/**
 * After this time in ms, a server counts as started even if it does not serve requests yet. It may be waiting for the
 * other servers of the cluster.
 */
const majorityWaitMs = 2_000;

export interface Membership {
  /** Number of this server in the cluster, starting at 1. */
  readonly number: number;
  /**
   * The `server.N=host:port:port` lines of ZooKeeper's configuration file, one for each server. Followers connect to
   * the leader on the first port. The second port is for leader elections.
   */
  readonly lines: readonly string[];
  readonly clientPort: number;
}

/** A follower can know the winner of an election before the winner listens. It then tries five times in all. */
const followerRedials = 4;

/** A server begins a connection for elections with its own address, to which the other server may call back. */
function inFirstMessage({ host: ip, port }: Endpoint): string {
  const address = `${ip}:${port}`;
  return `\0\0\0${String.fromCharCode(address.length)}${address}`;
}

/**
 * Assigns ports to the servers of a ZooKeeper cluster, and returns the cluster configuration of each server. Without
 * zones, elections bypass the proxies, because cutting the connection to the leader is enough to stop a follower.
 */
export async function membershipsOf(nodes: number, peers?: Peers): Promise<readonly (Membership | null)[]> {
  if (nodes === 1) return [null];
  const newAddresses = (): Promise<Endpoint[]> => Promise.all(Array.from({ length: nodes }, freeAddress));
  const [forFollowers, forElections] = [await newAddresses(), await newAddresses()];
  const elections = peers ? await peers.proxyPairs(forElections, inFirstMessage) : null;
  // The highest number wins an election between equal servers.
  const numberOf = (server: number): number => (peers?.hasZones ? nodes - server : server + 1);
  const lineFor = async (from: number, to: number): Promise<string> => {
    const { port } =
      from === to || !peers ? forFollowers[to] : await peers.relay(from, to, forFollowers[to], followerRedials);
    return `server.${numberOf(to)}=${host}:${port}:${(elections?.[from] ?? forElections)[to].port}`;
  };
  return Promise.all(
    forFollowers.map(async (_, from) => ({
      number: numberOf(from),
      lines: await Promise.all(forFollowers.map((__, to) => lineFor(from, to))),
      clientPort: (await freeAddress()).port,
    })),
  );
}

export function zookeeperProgram(
  { java, classPath }: ZookeeperJars,
  settings: Settings,
  member: Membership | null,
): ServerProgram {
  let answeringSinceMs: number | null = null;
  return {
    path: java.path,
    hint: 'Start ZooKeeper by hand to see the error. To use another release, set BENCH_ZOOKEEPER=/path/to/zookeeper.',
    prepare(place) {
      answeringSinceMs = null;
      writeConfiguration(place, settings, member);
      return Promise.resolve();
    },
    ...(member === null ? {} : { port: member.clientPort }),
    args: () => [
      '-Xmx128m',
      '-XX:+UseSerialGC',
      '-XX:TieredStopAtLevel=1',
      '-XX:-UsePerfData',
      '-cp',
      classPath,
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      configurationFile,
    ],
    // Without a UTF-8 locale, Java on Linux cannot open paths that contain non-ASCII characters.
    env: () => ({ LC_ALL: 'C.UTF-8' }),
    requestPid: ({ folder, port }, limitMs, pid) =>
      question(async () => {
        const where = { host, port, tls: false };
        const serverFolder = /^user\.dir=(.*)$/m.exec(await sendAdminCommand('envi', where, limitMs))?.[1];
        if (serverFolder === undefined) return null;
        if (serverFolder !== folder) return foreignPid;
        answeringSinceMs ??= nowMs();
        if (modeIn(await sendAdminCommand('srvr', where, limitMs)) !== null) return pid;
        return member !== null && nowMs() - answeringSinceMs > majorityWaitMs ? pid : null;
      }),
    startLimitMs: 30_000,
    portTaken: /Address already in use|BindException/,
  };
}

/**
 * Paths are relative to the server's folder, because an absolute path may contain characters that ZooKeeper's
 * configuration file does not support.
 */
const configurationFile = './zoo.cfg';
const dataFolder = './data';

function writeConfiguration({ folder, port }: ServerPlace, settings: Settings, member: Membership | null): void {
  const data = join(folder, dataFolder);
  mkdirSync(data, { recursive: true });
  const lines = {
    ...settings,
    dataDir: dataFolder,
    clientPort: port,
    clientPortAddress: host,
  };
  const text = [...Object.entries(lines).map(([name, value]) => `${name}=${value}`), ...(member?.lines ?? [])];
  writeFileSync(join(folder, configurationFile), `${text.join('\n')}\n`);
  if (member !== null) writeFileSync(join(data, 'myid'), `${member.number}\n`);
  giveToServerUser(data);
}

function question(answer: () => Promise<number | null>): PidRequest {
  return { answer: answer().catch(() => null), cancel: () => {} };
}

/** ZooKeeper's unit of time (a "tick") in ms. Short, because a session may expire up to one tick too late. */
const tickMs = 200;
/** Maximum time for a server to copy the data of the leader. 50 ticks of 200 ms are 10 s. */
const initTicks = 50;
/** Shortest and longest session timeout in ms that a client can request. */
const minSessionMs = 400;
const maxSessionMs = 60_000;

/**
 * Returns the settings for ZooKeeper's configuration file. ZooKeeper syncs to disk either after every write or never,
 * so the persistence level `everysec` behaves like `always`.
 */
export function zookeeperSettings(persistence: Persistence, timerMs: number = failureTimer.defaultMs) {
  return {
    tickTime: tickMs,
    initLimit: initTicks,
    syncLimit: Math.ceil(timerMs / tickMs),
    minSessionTimeout: minSessionMs,
    maxSessionTimeout: maxSessionMs,
    maxClientCnxns: 0,
    forceSync: persistence === 'none' ? 'no' : 'yes',
    // A follower that catches up write by write can confirm a write before it confirms its new leader. ZooKeeper 3.8.0
    // then has no leader until `initLimit` is over. A follower that gets a snapshot has no such writes to confirm.
    forceSnapshotSync: true,
    'admin.enableServer': false,
    '4lw.commands.whitelist': '*',
  } as const;
}

type Settings = ReturnType<typeof zookeeperSettings>;

export function durabilityIn(persistence: Persistence): string {
  return persistence === 'none' ? 'quorum, not synced' : 'quorum fsync';
}
