import { after, delay, nowMs, yieldTurn } from '../../../base/clock.js';
import { once } from '../../../base/once.js';
import type { ClientName, LockbenchError, NodeFailure, RedisNode, ScriptDecl } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { RoundMeter, type Meter, clientOf, type ClientRequest, type BackendClient } from '../../shared/client.js';
import type { LinkSettings } from './link.js';
import { ClientNode } from './node.js';
import { SentinelResolver } from './sentinel-resolver.js';
import { clientOptions } from './client-options.js';
import { fixedAddress } from './handshake.js';
import type { Connector } from './raw-connection.js';

export interface ClientSettings {
  /** Timeout in ms for each connection attempt, including the login and the loading of Lua scripts. */
  readonly connectTimeoutMs: number;
  readonly scripts: readonly ScriptDecl[];
  /** Maximum time in ms to wait until all servers are connected. After this time, `openNodes` resolves anyway. */
  readonly readyWaitMs: number;
  /** Whether the first address can move to a new primary. Default: false */
  readonly hasMovingAddress?: boolean;
}

export interface NodeSet {
  readonly nodes: readonly RedisNode[];
  readonly meter: Meter;
  failures(): readonly NodeFailure[];
  /** Resolves when every reachable server has confirmed its subscriptions and answered all commands sent so far. */
  answered(): Promise<void>;
  close(): Promise<void>;
}

/** The client libraries are imported lazily, because each import takes about 100 ms. */
const connectors: Readonly<Record<ClientName, () => Promise<Connector>>> = {
  ioredis: once(async () => (await import('./ioredis-connection.js')).connectIoredis),
  'node-redis': once(async () => (await import('./node-redis-connection.js')).connectNodeRedis),
  pipelined: once(async () => (await import('./pipelined-connection.js')).connectPipelined),
};

export async function loadClient(client: ClientName): Promise<void> {
  await connectors[client]();
}

/**
 * Connects to all servers. Resolves when all are connected, or after `readyWaitMs`. Rejects if a server refuses the
 * password or a Lua script.
 */
export async function openNodes(
  client: ClientName,
  endpoints: readonly NodeEndpoint[],
  settings: ClientSettings,
): Promise<NodeSet> {
  const connector = await connectors[client]();
  const connectRaw: LinkSettings['connectRaw'] = (...args) => connector(...args, endpoints.length === 1);
  const meter = new RoundMeter();
  const nodes: ClientNode[] = [];
  const resolvers: SentinelResolver[] = [];
  const close = async (): Promise<void> => {
    for (const one of [...nodes, ...resolvers]) one.close();
    // Yields to the event loop, so that Node really closes the sockets.
    await yieldTurn();
  };
  const opening = new Promise<void>((resolve, reject: (error: LockbenchError) => void) => {
    const stopTimer = after(settings.readyWaitMs, resolve);
    const up = (): void => {
      if (!nodes.every((node) => node.shared.up)) return;
      stopTimer();
      resolve();
    };
    const refused = (error: LockbenchError): void => {
      stopTimer();
      reject(error);
    };
    const { connectTimeoutMs, scripts } = settings;
    for (const [index, endpoint] of endpoints.entries()) {
      const at =
        endpoint.sentinel === undefined
          ? fixedAddress(endpoint)
          : new SentinelResolver(endpoint.sentinel, endpoints, { connectRaw, connectTimeoutMs });
      if (at instanceof SentinelResolver) resolvers.push(at);
      const canMove = index === 0 && settings.hasMovingAddress === true;
      const link = { connectRaw, at, connectTimeoutMs, scripts, meter, canMove };
      nodes.push(new ClientNode(index, link, { up, refused }));
    }
    up();
  });
  try {
    await opening;
  } catch (error) {
    await close();
    throw error;
  }
  const failures = (): NodeFailure[] => nodes.flatMap(({ index, shared }) => shared.failures.list(index));
  const answered = async (): Promise<void> => {
    await Promise.all(nodes.map(answeredBy));
  };
  return { nodes, meter, failures, answered, close };
}

const answerLimitMs = 5_000;

async function answeredBy(node: ClientNode): Promise<void> {
  // Waits until the pub/sub subscriptions are confirmed, because some locks need them to queue their clients.
  // Subscriptions use a separate connection, which can be slow to open.
  const untilMs = nowMs() + answerLimitMs;
  while (node.shared.up && node.isSubscribing() && nowMs() < untilMs) await delay(1);
  // Redis answers in order, so the reply to this PING proves that all earlier commands were answered.
  await new Promise<void>((resolve) => node.shared.send({ name: 'PING', args: [] }, answerLimitMs, 0, () => resolve()));
}

export async function openRedisClient(request: ClientRequest): Promise<BackendClient<'redis'>> {
  const { endpoints } = request;
  const client = clientOf(request);
  const { nodes, meter, failures, answered, close } = await openNodes(client, endpoints, request);
  return {
    name: 'redis',
    client: nodes,
    meter,
    options: endpoints.length === 0 ? {} : clientOptions(client),
    isUp: () => nodes.every((node) => node.shared.up),
    answered,
    failures,
    close,
  };
}
