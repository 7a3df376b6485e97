/** Checks whether Docker is running. Takes at most one second. */
import { existsSync } from 'node:fs';
import { request, type RequestOptions } from 'node:http';
import { connect } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { atAfterHostText, hasAtAfterHost } from '../base/address-text.js';
import { errorText } from '../base/error-text.js';
import { missingLibrary } from '../base/packages.js';

export interface DockerEngine {
  readonly available: boolean;
  /** Where Docker was found, or why it cannot be used. Text for messages. */
  readonly reason: string;
}

const answerLimitMs = 800;

const noAnswer = `no reply within ${answerLimitMs} ms`;

/**
 * Checks whether Docker answers at the address in the variable DOCKER_HOST. If DOCKER_HOST is not set, tries the usual
 * socket files.
 */
export async function dockerEngine(): Promise<DockerEngine> {
  const named = process.env['DOCKER_HOST'];
  if (named !== undefined && named !== '') return probeAddress(named);
  const sockets = usualSockets().filter((path) => existsSync(path));
  if (sockets.length === 0)
    return { available: false, reason: 'DOCKER_HOST is not set, and there is no Docker socket at the usual places' };
  const answers = await Promise.all(sockets.map((path) => ping({ socketPath: path }, path)));
  return answers.find((answer) => answer.available) ?? answers[0]!;
}

export interface ContainerObstacle {
  readonly reason: string;
  readonly remedy: string;
}

/** Returns why lockbench cannot start containers, or null if it can. */
export async function containerObstacle(
  engine?: DockerEngine,
  library = 'testcontainers',
): Promise<ContainerObstacle | null> {
  const { available, reason } = engine ?? (await dockerEngine());
  if (!available) return { reason, remedy: 'Start Docker.' };
  const missing = missingLibrary({ library });
  return missing && { reason: missing.message, remedy: missing.hint };
}

function usualSockets(): readonly string[] {
  const runtime = process.env['XDG_RUNTIME_DIR'];
  return [
    '/var/run/docker.sock',
    ...(runtime === undefined ? [] : [join(runtime, 'docker.sock')]),
    join(homedir(), '.docker', 'run', 'docker.sock'),
    join(homedir(), '.docker', 'desktop', 'docker.sock'),
  ];
}

function probeAddress(address: string): Promise<DockerEngine> {
  if (address.startsWith('unix://')) {
    const path = address.slice('unix://'.length);
    return ping({ socketPath: path }, path);
  }
  if (hasAtAfterHost(address)) return Promise.resolve({ available: false, reason: `DOCKER_HOST: ${atAfterHostText}` });
  const url = URL.parse(address);
  if (url === null || url.hostname === '') {
    return Promise.resolve({
      available: false,
      reason: `DOCKER_HOST is ${address}, but must have the form unix:///path or tcp://host:port`,
    });
  }
  return reachable(url.hostname, Number(url.port || 2375), address);
}

function ping(options: RequestOptions, place: string): Promise<DockerEngine> {
  return new Promise((resolve) => {
    // Without its own agent, testcontainers would reuse this connection, which the engine may have closed by then.
    const probe = request({ ...options, path: '/_ping', timeout: answerLimitMs, agent: false }, (response) => {
      response.resume();
      const ok = response.statusCode === 200;
      resolve({
        available: ok,
        reason: ok
          ? `responds at ${place}`
          : `the Docker engine at ${place} returned HTTP status ${response.statusCode} instead of 200`,
      });
    });
    probe.on('timeout', () => probe.destroy(new Error(noAnswer)));
    probe.on('error', (error) =>
      resolve({ available: false, reason: `cannot connect to Docker at ${place}: ${error.message}` }),
    );
    probe.end();
  });
}

/** Checks only whether the port accepts connections. A request to Docker could need TLS certificates. */
function reachable(host: string, port: number, place: string): Promise<DockerEngine> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerLimitMs });
    const end = (available: boolean, reason: string): void => {
      socket.destroy();
      resolve({ available, reason });
    };
    socket.on('connect', () => end(true, `listens at ${place}`));
    socket.on('timeout', () => end(false, `cannot connect to Docker at ${place}: ${noAnswer}`));
    socket.on('error', (error) => end(false, `cannot connect to Docker at ${place}: ${errorText(error)}`));
  });
}
