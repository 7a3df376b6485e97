/**
 * Lets a user's lock connect only to the servers that belong to the test or that the user has allowed. No other
 * connection is even opened. The threads, programs and native add-ons of the lock get the guards of an application test.
 */
import dgram from 'node:dgram';
import { Server, type Socket } from 'node:net';
import { LockbenchError } from '../../contract/errors.js';
import { currentWriter } from '../backups/backup-writer.js';
import { addressOf, isWebRequest, watchConnections } from '../connections.js';
import { currentPlace } from '../user-code.js';
import { noteBlocked, warnUser } from '../warnings.js';
import { isInBackgroundTimer } from './actor.js';
import { watchAnnouncements } from './announcements.js';
import { stopError } from './background-work.js';
import { unguarded } from './file-guard.js';
import { GuardFolder } from './guard-folder.js';
import { onMissingConsent } from './program-consent.js';
import { around } from './around.js';
import { StartedCode } from './started-code.js';

export interface LockNetworkRules {
  /** Returns the servers that the lock may use, as `host:port` or the path of a socket. */
  allowed(): readonly string[];
  /** The variables into which lockbench has put the addresses of the test. */
  readonly variables: readonly string[];
  /** True to also allow what these servers announce as a Redis Sentinel or Cluster. Default: false */
  readonly learnsAddresses?: boolean;
  /** Returns true if lockbench itself is opening the connection. Default: it connects only to allowed servers */
  readonly isOwnConnection?: (() => boolean) | undefined;
  /** Called before a socket connects to an allowed server. */
  onAllowed?(address: string, socket: Socket): void;
  /**
   * Called for any other server, unless a background timer connects. The socket stays in the state `connecting`.
   * @param socket Null for a call of `fetch`, which then never ends.
   */
  onOther(address: string, socket: Socket | null): void;
  /** Called if a program, a thread or a native add-on is given another server, or tries to reach one. */
  refuse(this: void, error: LockbenchError): void;
  /** Called if the lock wants to start a program while it loads, and the user has not agreed. Default: `refuse` */
  readonly onMissingConsent?: (error: LockbenchError) => void;
}

let isGuarded = false;

/** Throws if a process of lockbench is about to load a user's lock without having decided what it may connect to. */
export function requireNetworkGuard(): void {
  if (!isGuarded) throw new LockbenchError('INTERNAL', "a user's lock was about to load without the network guard");
}

/** Lets the lock connect to any server (`--allow-other-servers`). */
export function openLockNetwork(
  onConnect: (address: string, socket: Socket) => void,
  refuse: LockNetworkRules['refuse'],
): void {
  isGuarded = true;
  onMissingConsent(refuse);
  watchConnections((address, socket) => (onConnect(address, socket), true));
}

/** Returns the error with which a background connection fails, as if the machine were offline. */
function blockBackground(address: string): Error {
  noteBlocked({ action: 'connect', target: address, place: currentPlace() });
  return stopError(`connect to ${address}`, 'ENETUNREACH');
}

/** Returns the address that a call of `fetch` connects to. Null if it needs no connection, or is not valid. */
function addressOfFetch(resource: unknown): string | null {
  const url = URL.parse(String(Object(resource).url ?? resource));
  if (url === null || !/^https?:$/.test(url.protocol)) return null;
  return addressOf({ host: url.hostname, port: Number(url.port || (url.protocol === 'http:' ? 80 : 443)) });
}

/** Drops all datagrams. No lock uses UDP, but metrics do, and they are sent from wherever they are measured. */
function dropDatagrams(): void {
  around(dgram.Socket.prototype, 'send', (args) => {
    noteBlocked({ action: 'connect', target: 'a UDP server', place: currentPlace() });
    const done = args.at(-1);
    if (typeof done === 'function') process.nextTick(done, null, 0);
  });
}

/** Returns a function that lists the addresses on which the user's own code listens in this thread. */
function watchOwnServers(): () => readonly string[] {
  const servers = new Set<Server>();
  around(Server.prototype, 'listen', (args, go, server: Server) => (servers.add(server), go(args)));
  return () =>
    [...servers]
      .flatMap((server) => server.address() ?? [])
      .flatMap((one) => (typeof one === 'string' ? one : [`127.0.0.1:${one.port}`, `0.0.0.0:${one.port}`]));
}

export function guardLockNetwork(rules: LockNetworkRules): void {
  isGuarded = true;
  onMissingConsent(rules.onMissingConsent ?? rules.refuse);
  const announced = new Set<string>();
  const ownServers = watchOwnServers();
  const allowed = (): readonly string[] => [...rules.allowed(), ...announced, ...ownServers()];
  watchConnections((address, socket) => {
    if (allowed().includes(address)) {
      rules.onAllowed?.(address, socket);
      if (rules.learnsAddresses) watchAnnouncements(socket, address, announced);
      return true;
    }
    if (rules.isOwnConnection?.() === true) return true;
    if (isInBackgroundTimer(isWebRequest(address))) {
      const error = blockBackground(address);
      process.nextTick(() => socket.destroy(error));
    } else rules.onOther(address, socket);
    return false;
  });
  // By the time that `fetch` opens its socket, the stack no longer shows whether a call of the lock waits for it.
  around(globalThis, 'fetch', (args, go) => {
    const address = addressOfFetch(args[0]);
    if (address === null || allowed().includes(address)) return go(args);
    if (isInBackgroundTimer(true)) return Promise.reject(blockBackground(address));
    rules.onOther(address, null);
    return new Promise(() => {});
  });
  dropDatagrams();
  let folder: GuardFolder | undefined;
  const newFolder = (): GuardFolder =>
    new GuardFolder((text) => warnUser(text, text), currentWriter().newDraftFolder());
  new StartedCode({
    settings() {
      folder ??= unguarded(newFolder);
      return { folder: folder.path, servers: allowed(), variables: rules.variables, isOfLock: true };
    },
    refuse: (error) => rules.refuse(error),
  });
}
