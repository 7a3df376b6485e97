/**
 * A stand-in for a Docker engine, which answers the requests that testcontainers sends. A "container" is a Redis process
 * on loopback. It shows what lockbench does with an engine's replies, but nothing about images or Docker's networks.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { newTempFolder } from '../base/temp-folder.js';
import { freeAddress } from './free-port.js';
import { withLibraries, type ProgramBinary } from './program-binary.js';

interface CreateRequest {
  readonly Image: string;
  readonly Cmd?: readonly string[];
  readonly Labels: object;
  readonly HostConfig: object;
  readonly ExposedPorts: object;
}

interface ConnectRequest {
  readonly Container: string;
  readonly EndpointConfig: { readonly Aliases: readonly string[] };
}

interface Container {
  readonly request: CreateRequest;
  readonly port: number;
  readonly output: EventEmitter;
  readonly log: Buffer[];
  network?: string;
  alias?: string;
  server?: ChildProcess;
  reaper?: Server;
}

type Reply = readonly [status: number, body?: unknown];

const loopback = '127.0.0.1';
const isReaper = (image: string): boolean => image.includes('ryuk');

export class MockEngine {
  /** Makes the download of the reaper's image fail, as under a registry's rate limit. */
  isReaperBroken = false;
  /** Docker's default address pools are enough for about this many networks. */
  networkLimit = 30;
  /** Number of servers that were ever started. */
  startedServers = 0;
  readonly networks = new Set<string>();
  readonly #containers = new Map<string, Container>();
  readonly #folder = newTempFolder('engine-');
  readonly #http = createServer((request, response) => void this.#answer(request, response));
  #lastId = 0;

  private constructor(private readonly redis: ProgramBinary) {}

  static async start(redis: ProgramBinary): Promise<MockEngine> {
    const engine = new MockEngine(redis);
    await once(engine.#http.listen(join(engine.#folder, 'docker.sock')), 'listening');
    return engine;
  }

  /** Variables that lead testcontainers to this engine, whatever the user of this machine has configured. */
  get env(): Readonly<Record<string, string>> {
    return {
      DOCKER_HOST: `unix://${join(this.#folder, 'docker.sock')}`,
      HOME: this.#folder,
      DOCKER_CONFIG: this.#folder,
      TESTCONTAINERS_HOST_OVERRIDE: loopback,
      TESTCONTAINERS_RYUK_DISABLED: 'false',
    };
  }

  /** Number of servers that have not been removed. */
  get servers(): number {
    return [...this.#containers.values()].filter(({ server }) => server !== undefined).length;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#containers.values()].map(stop));
    this.#http.close().closeAllConnections();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = decodeURIComponent(request.url!.split('?')[0]).replace(/^\/v[\d.]+/, '');
    const [, kind, id = '', action = request.method!] = path.split('/');
    const body = await text(request);
    const container = kind === 'containers' ? this.#containers.get(id) : undefined;
    if (container !== undefined && action === 'logs') return streamLog(container, response);
    let reply: Reply;
    if (container !== undefined) reply = await this.#onContainer(id, container, action);
    else if (kind === 'networks') reply = this.#onNetwork(id, action, body);
    else reply = await this.#onEngine(path, body);
    response.writeHead(reply[0], { 'content-type': 'application/json' }).end(JSON.stringify(reply[1]));
  }

  async #onEngine(path: string, body: string): Promise<Reply> {
    if (path === '/_ping' || path === '/info') return [200, { ServerVersion: '28', OperatingSystem: 'mock' }];
    if (path === '/containers/json') return [200, []];
    if (path === '/images/create') return [500, { message: 'toomanyrequests: You have reached your pull rate limit.' }];
    if (path.startsWith('/images/') && !(this.isReaperBroken && isReaper(path))) return [200, { Config: {} }];
    if (path !== '/containers/create') return [404, { message: `not found: ${path}` }];
    const { port } = await freeAddress();
    const id = this.#newId();
    this.#containers.set(id, { request: JSON.parse(body) as CreateRequest, port, output: new EventEmitter(), log: [] });
    return [201, { Id: id }];
  }

  #onNetwork(id: string, action: string, body: string): Reply {
    if (id === 'create') {
      if (this.networks.size >= this.networkLimit)
        return [400, { message: 'all predefined address pools have been fully subnetted' }];
      const created = this.#newId();
      this.networks.add(created);
      return [201, { Id: created }];
    }
    if (action === 'connect') {
      const { Container: member, EndpointConfig: config } = JSON.parse(body) as ConnectRequest;
      Object.assign(this.#containers.get(member)!, { network: id, alias: config.Aliases[0] });
      return [200];
    }
    if ([...this.#containers.values()].some(({ network }) => network === id))
      return [403, { message: 'network has active endpoints' }];
    return action === 'DELETE' && this.networks.delete(id) ? [204] : [404, { message: 'no such network' }];
  }

  async #onContainer(id: string, container: Container, action: string): Promise<Reply> {
    if (action === 'json') return [200, inspected(id, container)];
    if (action === 'start') await (isReaper(container.request.Image) ? startReaper(container) : this.#startRedis(id));
    else if (action === 'stop') await stop(container);
    else if (action === 'DELETE') this.#containers.delete(id);
    else return [404, { message: `not found: ${action}` }];
    return [204];
  }

  async #startRedis(id: string): Promise<void> {
    const container = this.#containers.get(id)!;
    const words = [...container.request.Cmd!, '--port', String(container.port), '--bind', loopback];
    const at = words.indexOf('--replicaof') + 1;
    if (at > 0) {
      const neighbours = [...this.#containers.values()].filter(({ network }) => network === container.network);
      words.splice(at, 2, loopback, String(neighbours.find(({ alias }) => alias === words[at])!.port));
    }
    const cwd = join(this.#folder, id);
    mkdirSync(cwd);
    const server = spawn(this.redis.path, words, { cwd, env: withLibraries(this.redis.libraryPath) });
    server.stdout.on('data', (data: Buffer) => print(container, data));
    container.server = server;
    this.startedServers += 1;
    await once(server, 'spawn');
  }

  #newId(): string {
    return String((this.#lastId += 1));
  }
}

async function startReaper(container: Container): Promise<void> {
  container.reaper = createTcpServer((socket) => socket.on('error', () => {}).resume());
  await once(container.reaper.listen(container.port, loopback), 'listening');
  print(container, Buffer.from('Started\n'));
}

async function stop({ server, reaper }: Container): Promise<void> {
  reaper?.close();
  if (server?.kill('SIGKILL') === true) await once(server, 'exit');
}

/** Adds output to the log in Docker's format: the number of the stream, the length, and then the text. */
function print({ log, output }: Container, data: Buffer): void {
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(data.length, 4);
  const frame = Buffer.concat([header, data]);
  log.push(frame);
  output.emit('frame', frame);
}

function streamLog({ log, output }: Container, response: ServerResponse): void {
  const write = (frame: Buffer): void => void response.write(frame);
  response.writeHead(200).flushHeaders();
  log.forEach(write);
  output.on('frame', write);
  response.on('close', () => output.off('frame', write));
}

function inspected(id: string, { request, port }: Container): object {
  const ports = Object.keys(request.ExposedPorts).map((name) => [name, [{ HostIp: loopback, HostPort: `${port}` }]]);
  return {
    Id: id,
    Name: `/${id}`,
    Config: { Hostname: id, Labels: request.Labels },
    HostConfig: request.HostConfig,
    State: { Running: true, Status: 'running', StartedAt: '2025-01-01T00:00:00Z', FinishedAt: '0001-01-01T00:00:00Z' },
    NetworkSettings: { Networks: {}, Ports: Object.fromEntries(ports) },
  };
}
