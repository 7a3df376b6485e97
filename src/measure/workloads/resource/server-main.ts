/** Runs the process that keeps the protected data. The process saves its log even if the parent process is killed. */
import { randomBytes } from 'node:crypto';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { resourceOps, type Fencing } from '../../../contract/index.js';
import { answerRequests } from '../../../user-code/child-process.js';
import { delay, nowNs } from '../../../base/clock.js';
import { resourceLogFile } from '../../record/resource-rows.js';
import {
  answerBytes,
  FrameCutter,
  frameId,
  isHello,
  isVisit,
  passBytes,
  readOperation,
  requestBytes,
  writeAnswer,
  type ResourceAddress,
} from './frames.js';
import { Ledger } from './ledger.js';
import { ResourceLog } from './log.js';
import type { ResourceAnswer, ResourceRequest } from './start.js';

/** Grace period at shutdown. Connections that are still open afterwards are destroyed. */
const drainMs = 1000;
const drainStepMs = 5;
const localHost = '127.0.0.1';

interface Serving {
  readonly address: ResourceAddress;
  readonly operations: () => number;
  /** Stops the server. Open connections get some time to end by themselves. */
  close(): Promise<void>;
}

async function serveResource(fencing: Fencing, publicHost: string | null, log: ResourceLog | null): Promise<Serving> {
  const ledger = new Ledger(fencing);
  const pass = randomBytes(passBytes);
  const sockets = new Set<Socket>();
  let operations = 0;

  /**
   * Executes the operations in the received messages, and returns the answers. Returns null if a message is invalid.
   */
  const answer = (frames: Buffer): Buffer | null => {
    const answers = Buffer.allocUnsafe((frames.length / requestBytes) * answerBytes);
    for (let at = 0, to = 0; at < frames.length; at += requestBytes, to += answerBytes) {
      if (isVisit(frames, at)) {
        writeAnswer(answers, to, frameId(frames, at), { op: resourceOps.read, value: nowNs() });
        continue;
      }
      const operation = readOperation(frames, at);
      if (operation === null) return null;
      const atNs = nowNs();
      const outcome = ledger.apply(operation);
      operations += 1;
      const { key, contender, grant, item, fence } = operation;
      log?.add({ atNs, key, contender, grant, op: outcome.op, item, value: outcome.value, fence });
      writeAnswer(answers, to, frameId(frames, at), outcome);
    }
    return answers;
  };

  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    const cutter = new FrameCutter(requestBytes);
    let isAuthenticated = false;
    socket.on('data', (data: Buffer) => {
      let frames = cutter.push(data);
      if (frames.length === 0) return;
      if (!isAuthenticated) {
        isAuthenticated = isHello(frames, 0, pass);
        if (!isAuthenticated) return void socket.destroy();
        frames = frames.subarray(requestBytes);
      }
      const answers = answer(frames);
      if (answers === null) socket.destroy();
      else if (answers.length > 0) socket.write(answers);
    });
    // A killed worker causes a socket error. The error is harmless, because the worker's data has already arrived.
    socket.on('error', () => {});
    socket.on('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, publicHost === null ? localHost : undefined, resolve);
  });
  return {
    address: { host: publicHost ?? localHost, port: (server.address() as AddressInfo).port, pass },
    operations: () => operations,
    async close() {
      server.close();
      for (let passedMs = 0; sockets.size > 0 && passedMs < drainMs; passedMs += drainStepMs) await delay(drainStepMs);
      for (const socket of sockets) socket.destroy();
    },
  };
}

interface Resource {
  readonly address: ResourceAddress;
  readonly end: () => Promise<ResourceAnswer>;
}

let resource: Resource | null = null;

async function open({ folder, fencing, publicHost }: Extract<ResourceRequest, { kind: 'open' }>): Promise<Resource> {
  const log = folder === null ? null : await ResourceLog.open(resourceLogFile(folder));
  const server = await serveResource(fencing, publicHost, log);
  const close = async (): Promise<ResourceAnswer> => {
    await server.close();
    const problem = (await log?.close()) ?? null;
    return { kind: 'ended', operations: server.operations(), problem };
  };
  let closing: Promise<ResourceAnswer> | null = null;
  return { address: server.address, end: () => (closing ??= close()) };
}

async function answer(request: ResourceRequest): Promise<ResourceAnswer> {
  if (request.kind === 'end') return resource!.end();
  resource = await open(request);
  return { kind: 'ready', address: resource.address };
}

answerRequests(answer, () => resource?.end());
