/** Finds locks and their holders. Works with every lock that puts its clients into a numbered queue. */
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

/** Returns the nodes of the clients that hold the lock or wait for it. The first one belongs to the holder. */
export async function queueOf(lock: string, server: Server): Promise<readonly string[]> {
  // Each lock design encodes other characters, so the names are compared after decoding.
  const parent = (await childrenOf('/', server)).find((name) => lockName(name) === lock);
  if (parent === undefined) return [];
  const queue = await childrenOf(`/${parent}`, server);
  return queue.toSorted((a, b) => numberOf(a) - numberOf(b)).map((name) => `/${parent}/${name}`);
}

/** Returns the node of the client that holds the lock. */
export async function findHeldNode(server: Server, lock: string): Promise<LockNode> {
  const [path] = await queueOf(lock, server);
  const owner = path === undefined ? null : await server.call('OWNER', path);
  if (path === undefined || owner === null)
    throw new Error('lockbench did not find the lock of the client in ZooKeeper');
  return { path, session: String(owner) };
}

/** Returns the name of the lock that a node belongs to. Returns an empty string if another program made the node. */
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

/** Returns whether the client of this session is connected to this server. */
export async function hasSession(server: Server, session: string): Promise<boolean> {
  const connections = String(await server.call('WORD', 'cons'));
  return connections.includes(`sid=0x${BigInt(`0x${session}`).toString(16)},`);
}
