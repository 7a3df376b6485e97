/**
 * Starts etcd processes as the nodes of one local cluster. The node names contain a random part, so lockbench can tell
 * its own nodes from another etcd on the same port.
 */
import { existsSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { freshSeed } from '../../base/random.js';
import { delay, nowMs } from '../../base/clock.js';
import { openEtcdAdmin } from './etcd-admin.js';
import { LockbenchError } from '../../contract/index.js';
import type { EtcdBinary } from './etcd-binary.js';
import { foreignPid, type PidRequest, type ServerPlace, type ServerProgram } from '../../servers/server-process.js';
import type { Role } from '../../servers/roles.js';
import type { Peers } from '../../servers/backend-servers.js';
import { freeAddress } from '../../servers/free-port.js';
import { failureTimer } from './failure-timer.js';
import { withLibraries } from '../../servers/program-binary.js';

const host = '127.0.0.1';
/** The default of etcd. */
const longestHeartbeatMs = 100;
/** etcd refuses an election timeout of fewer heartbeats. */
const leastHeartbeats = 5;
const adminLimitMs = 1_000;
/** Timeout in ms for a restarted node to rejoin the cluster. Includes time for a leader election. */
const rejoinLimitMs = 5_000;
const rejoinPauseMs = 50;
/**
 * After this time in ms, a restarted node counts as started even if the cluster has no leader. If most nodes were
 * killed, there can be no leader until more of them are restarted.
 */
const leaderWaitMs = 1_500;
const keptRevisions = 100_000;

interface Node {
  readonly name: string;
  readonly port: number;
  readonly peerPort: number;
  /** The address at which the other nodes reach `peerPort`. */
  readonly peerUrl: string;
  readonly role: Role;
}

export function timerSettings({ timerMs = failureTimer.defaultMs }: Role): Readonly<Record<string, number>> {
  return {
    'heartbeat-interval': Math.min(longestHeartbeatMs, Math.floor(timerMs / leastHeartbeats)),
    'election-timeout': Math.ceil(timerMs),
  };
}

export async function etcdPrograms(
  binary: EtcdBinary,
  roles: readonly Role[],
  withoutFsync: boolean,
  peers?: Peers,
): Promise<readonly ServerProgram[]> {
  const token = `lockbench-${process.pid}-${freshSeed().toString(36)}`;
  const [forClients, forPeers] = await Promise.all([roles, roles].map((all) => Promise.all(all.map(freeAddress))));
  const announced = peers
    ? await peers.share(forPeers, { by: 'HTTP header', markOf: (_, { port }) => `X-PeerURLs: ${urlOf(port)}` })
    : forPeers;
  const nodes = roles.map((role, i): Node => ({
    name: `${token}-${i + 1}`,
    port: forClients[i].port,
    peerPort: forPeers[i].port,
    peerUrl: urlOf(announced[i].port),
    role,
  }));
  return nodes.map((node) => new EtcdProgram(binary, token, nodes, node, withoutFsync).program());
}

class EtcdProgram {
  #state: 'new' | 'existing' = 'new';
  #started = false;
  #restarted = false;
  #listeningSinceMs: number | null = null;
  #members: string;

  constructor(
    private readonly binary: EtcdBinary,
    private readonly token: string,
    private readonly nodes: readonly Node[],
    private readonly node: Node,
    private readonly withoutFsync: boolean,
  ) {
    this.#members = nodes.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  }

  program(): ServerProgram {
    const { binary, node } = this;
    return {
      path: binary.path,
      hint: 'Start etcd by hand to see the error. To use another etcd program, set BENCH_ETCD=/path/to/etcd.',
      port: node.port,
      prepare: (place) => this.#prepare(place),
      args: (place) => this.#args(place),
      env: () => withLibraries(binary.libraryPath),
      requestPid: (_, limitMs, pid) => this.#ask(limitMs, pid),
      startLimitMs: 20_000 + 4 * (node.role.timerMs ?? 0),
      portTaken: /address already in use/i,
    };
  }

  #args({ folder }: ServerPlace): readonly string[] {
    const { name, port, peerPort, peerUrl, role } = this.node;
    const settings: Readonly<Record<string, string | number | boolean>> = {
      name,
      'data-dir': dataFolder(folder),
      'listen-client-urls': urlOf(port),
      'advertise-client-urls': urlOf(port),
      'listen-peer-urls': urlOf(peerPort),
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': this.#members,
      'initial-cluster-state': this.#state,
      'initial-cluster-token': this.token,
      ...timerSettings(role),
      // With this check on, etcd would refuse new members until all nodes have been connected for 5 s.
      'strict-reconfig-check': false,
      'auto-compaction-mode': 'revision',
      'auto-compaction-retention': keptRevisions,
      ...(this.withoutFsync ? { 'unsafe-no-fsync': true } : {}),
      logger: 'zap',
      'log-level': 'warn',
    };
    return Object.entries(settings).map(([key, value]) => `--${key}=${value}`);
  }

  /**
   * Called before each start of the node. A node that has lost its data must first be removed from the cluster, and
   * then be added as a new member.
   */
  async #prepare({ folder }: ServerPlace): Promise<void> {
    this.#listeningSinceMs = null;
    this.#restarted = this.#started;
    this.#started = true;
    if (!this.#restarted || this.nodes.length === 1 || existsSync(dataFolder(folder))) return;
    const members = await this.#rejoin();
    const names = new Map(this.nodes.map(({ name, peerUrl }) => [peerUrl, name]));
    this.#members = members.map((url) => `${names.get(url) ?? ''}=${url}`).join(',');
    this.#state = 'existing';
  }

  async #rejoin(): Promise<readonly string[]> {
    const own = this.node.peerUrl;
    const untilMs = nowMs() + rejoinLimitMs;
    let reason = 'no other node responds';
    while (nowMs() < untilMs) {
      for (const other of this.nodes.filter((one) => one !== this.node)) {
        const endpoint = { host, port: other.port, tls: false };
        const admin = await openEtcdAdmin(endpoint, adminLimitMs).catch(() => null);
        if (admin === null) continue;
        try {
          const former = (await admin.members()).find(({ peerUrls }) => peerUrls.includes(own));
          if (former !== undefined) await admin.removeMember(former.id);
          return (await admin.addMember(own)).flatMap(({ peerUrls }) => peerUrls);
        } catch (error) {
          reason = (error as Error).message;
        } finally {
          admin.close();
        }
      }
      await delay(rejoinPauseMs);
    }
    throw new LockbenchError(
      'SERVER_FAILED',
      `${this.node.name} has lost its data, and could not join the etcd cluster again: ${reason}`,
      'A node without data can join only while a majority of the nodes is running and still has its data.',
    );
  }

  #ask(limitMs: number, pid: number): PidRequest {
    const cancelled = new AbortController();
    return { answer: this.#identify(limitMs, pid, cancelled.signal), cancel: () => cancelled.abort() };
  }

  async #identify(limitMs: number, pid: number, signal: AbortSignal): Promise<number | null> {
    const names = await memberNamesAt(this.node.peerPort, limitMs, signal);
    if (names === null) return null;
    if (!names.every((name) => name === '' || name.startsWith(this.token))) return foreignPid;
    if (!names.includes(this.node.name)) return null;
    this.#listeningSinceMs ??= nowMs();
    if (this.#restarted && nowMs() - this.#listeningSinceMs > leaderWaitMs) return pid;
    const admin = await openEtcdAdmin({ host, port: this.node.port, tls: false }, limitMs).catch(() => null);
    if (admin === null) return null;
    try {
      const { leader, memberId } = await admin.status();
      const own = (await admin.members()).find(({ id }) => id === memberId);
      if (leader === 0n || own === undefined || own.name === '') return null;
      return own.name === this.node.name ? pid : foreignPid;
    } catch {
      return null;
    } finally {
      admin.close();
    }
  }
}

function urlOf(port: number): string {
  return `http://${host}:${port}`;
}

function dataFolder(folder: string): string {
  return join(folder, 'data');
}

/**
 * Returns the names of the cluster members, or null if etcd does not answer. Uses etcd's peer port, because the client
 * port does not answer until a leader is elected.
 */
function memberNamesAt(peerPort: number, limitMs: number, signal: AbortSignal): Promise<readonly string[] | null> {
  return new Promise((resolve) => {
    const url = `${urlOf(peerPort)}/members`;
    const asked = request(url, { agent: false, timeout: limitMs, signal }, (answer) => {
      let text = '';
      answer.setEncoding('utf8');
      answer.on('data', (data: string) => (text += data));
      answer.on('end', () => resolve(memberNames(text)));
      answer.on('error', () => resolve(null));
    });
    asked.on('timeout', () => asked.destroy());
    asked.on('error', () => resolve(null));
    asked.end();
  });
}

/**
 * Reads the names of the members from a JSON text. The name is empty for a node that has not joined the cluster yet.
 * Returns an empty list if the text does not come from etcd.
 */
function memberNames(text: string): readonly string[] {
  try {
    const members = JSON.parse(text) as readonly { readonly name?: string }[];
    return members.map(({ name }) => name ?? '');
  } catch {
    return [];
  }
}
