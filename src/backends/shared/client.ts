import {
  LockbenchError,
  type ClientName,
  type PortName,
  type BackendClients,
  type NodeFailure,
  type ScriptDecl,
  type Command,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';

export interface ClientSettings {
  /** Timeout in ms for each attempt to connect, including login and the loading of Lua scripts. */
  readonly connectTimeoutMs: number;
  /**
   * Maximum time in ms to wait until all servers are connected. After this time, the run starts, and lockbench keeps
   * trying to connect to the missing servers.
   */
  readonly readyWaitMs: number;
  /** Name that the server shows for these connections in its list of clients. */
  readonly clientName: string;
  /** Lua scripts to load on each connection. Used only by Redis. */
  readonly scripts: readonly ScriptDecl[];
}

interface Opened<E extends PortName> {
  readonly name: E;
  readonly client: BackendClients[E];
  readonly meter: Meter;
  /** Name, version and options of the client library, for the report. Must not contain addresses or credentials. */
  readonly options: Readonly<Record<string, unknown>>;
  isUp(): boolean;
  /** Makes a client of a cluster use the first server that answers. Call it only while no lock is held. */
  useFirstServer?(): void;
  /** Resolves when all commands sent so far have finished. Commands on borrowed pool connections are not awaited. */
  answered(): Promise<void>;
  /** Returns the number of failed commands for each server and each reason. */
  failures(): readonly NodeFailure[];
  /** Closes all connections immediately. Unanswered commands fail. */
  close(): Promise<void>;
}

export type BackendClient<E extends PortName = PortName> = { readonly [N in E]: Opened<N> }[E];

export interface ClientRequest extends ClientSettings {
  readonly client: ClientName | null;
  readonly endpoints: readonly NodeEndpoint[];
  /** Whether the servers are a Redis Cluster. Default: false */
  readonly isRedisCluster?: boolean;
  /** Whether a lock library gets one client for the primary, and none for its replicas. Default: false */
  readonly isPrimaryOnly?: boolean;
  /** Whether the first address can move to a new primary. Default: false */
  readonly hasMovingAddress?: boolean;
}

/**
 * Connects to all servers and returns the client. After `readyWaitMs`, returns the client even if some servers are not
 * connected yet. Rejects with UNREACHABLE if a server refuses the user name or password.
 */
export type ClientOpener<E extends PortName> = (request: ClientRequest) => Promise<BackendClient<E>>;

export function clientOf({ client }: ClientRequest): ClientName {
  if (client !== null) return client;
  throw new LockbenchError('BAD_PLAN', 'this lock needs a Redis client library, but none was chosen for this run');
}

export interface Meter {
  commands: number;
  roundTrips: number;
  /** Switches the counting on or off. Missing if it costs nothing. */
  follow?(isOn: boolean): void;
}

export class RoundMeter implements Meter {
  commands = 0;
  roundTrips = 0;
  /**
   * The last command sent. Each reply resets it to null. Sending the same command to several servers in parallel counts
   * as one round trip.
   */
  #fanOut: Command | null = null;

  sent(command: Command): void {
    this.commands += 1;
    if (command === this.#fanOut) return;
    this.#fanOut = command;
    this.roundTrips += 1;
  }

  sentGroup(count: number): void {
    this.commands += count;
    this.roundTrips += 1;
    this.#fanOut = null;
  }

  /** Counts a command, but no round trip, because the lock does not wait for the reply. Example: SUBSCRIBE */
  countWithoutRoundTrip(): void {
    this.commands += 1;
  }

  answered(): void {
    this.#fanOut = null;
  }
}
