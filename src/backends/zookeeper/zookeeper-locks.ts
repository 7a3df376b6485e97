/** Finds locks and their holders in ZooKeeper. Works with every lock that queues its clients as sequential znodes. */
import type { Admin } from '../../servers/admin-commands.js';

type Server = Pick<Admin, 'call'>;

export interface LockNode {
  readonly path: string;
  /** ID of the session that owns the node, as 16 hexadecimal digits. */
  readonly session: string;
}

export async function childrenOf(path: string, server: Server): Promise<readonly string[]> {
  return (await server.call('CHILDREN', path)) as readonly string[];
}

/** Returns the znode paths of all clients that hold or wait for a lock, in queue order. The holder comes first. */
export async function queueOf(lock: string, server: Server): Promise<readonly string[]> {
  // Compares decoded names, because lock implementations differ in which characters they URL-encode.
  const parent = (await childrenOf('/', server)).find((name) => lockName(name) === lock);
  if (parent === undefined) return [];
  const queue = await childrenOf(`/${parent}`, server);
  return queue.toSorted((a, b) => numberOf(a) - numberOf(b)).map((name) => `/${parent}/${name}`);
}

export async function findHeldNode(server: Server, lock: string): Promise<LockNode> {
  const [path] = await queueOf(lock, server);
  const owner = path === undefined ? null : await server.call('OWNER', path);
  if (path === undefined || owner === null)
    throw new Error('lockbench did not find the lock of the client in ZooKeeper');
  return { path, session: String(owner) };
}

/** Decodes a URL-encoded znode name to the name of its lock. Returns an empty string if the encoding is invalid. */
export function lockName(node: string): string {
  try {
    return decodeURIComponent(node);
  } catch {
    return '';
  }
}

function numberOf(name: string): number {
  return Number(/\d{10}$/.exec(name)?.[0] ?? Infinity);
}

/** Returns whether the ZooKeeper session with the given ID is connected to the given server. */
export async function hasSession(server: Server, session: string): Promise<boolean> {
  const connections = String(await server.call('WORD', 'cons'));
  return connections.includes(`sid=0x${BigInt(`0x${session}`).toString(16)},`);
}
