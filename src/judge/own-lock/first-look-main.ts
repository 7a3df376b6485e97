/**
 * Uses a lock from a user's file once, and reports where it wants to connect. Only connections to a stand-in server are
 * really opened. Runs in a child process, because it replaces functions of Node.
 */
import { answerRequests, failOnEndlessLoop } from '../../base/child-process.js';
import { after, delay } from '../../base/clock.js';
import { addressOf, beforeFirstByte, watchConnections, watchUnseenCode } from '../../base/user-code/connections.js';
import { standInPackages } from '../../base/user-code/import-file.js';
import { loadLockModule } from '../../base/user-code/lock-file.js';
import { serverVariables } from '../../base/user-code/server-variables.js';
import { startStandInServer } from '../../base/user-code/stand-in-server.js';
import type { BackendName, ModuleLock, StrategyPlan } from '../../contract/index.js';
import { moduleOfDesign } from '../virtual-time/design-module.js';
import type { FirstLook, LookRequest } from './first-look.js';
import { serverUrl } from '../../backends/registry.js';

/** Time in ms that a lock gets for its first use, and for its next step after a connection that never answers. */
const patienceMs = 500;
/** Clients that a module has created connect a moment later. */
const settleMs = 20;
const ttlMs = 1000;

async function useOnce(lock: ModuleLock): Promise<unknown> {
  if ('withLock' in lock) return lock.withLock('first-look', ttlMs, () => Promise.resolve());
  const held = await lock.acquire('first-look', ttlMs, 0);
  return held ? lock.release(held) : null;
}

async function look(strategy: LookRequest['strategy']): Promise<FirstLook> {
  const { file, env = [], topology, backend } = strategy;
  let speaks: BackendName | null = null;
  let endSoon = (): void => {};
  const onClient = (protocol: BackendName | null): void => {
    speaks ??= protocol;
    // Only Redis clients get answers.
    if (protocol !== 'redis') endSoon();
  };
  const named = await Promise.all(
    Array.from({ length: topology.nodes + topology.replicas }, () => startStandInServer(onClient)),
  );
  const urls = named.map((server) => serverUrl(server, backend));
  Object.assign(process.env, serverVariables(env, topology, urls));
  Error.stackTraceLimit = 40;
  failOnEndlessLoop(file!);
  const protocols = new Map<string, BackendName | null>();
  let unseen: string | null = null;
  let isLoaded = false;
  await new Promise<void>((done) => {
    endSoon = () => void after(settleMs, done);
    watchConnections((address, socket) => {
      if (named.some((server) => addressOf(server) === address)) return true;
      protocols.set(address, protocols.get(address) ?? null);
      beforeFirstByte(socket, (protocol) => {
        protocols.set(address, protocol);
        return false;
      });
      // The first message shows the protocol, and clients send it only when they seem to be connected.
      socket._read = () => {};
      after(0, () => {
        Reflect.set(socket, 'connecting', false);
        for (const event of ['connect', 'ready', 'secureConnect']) socket.emit(event);
      });
      after(patienceMs, done);
      return false;
    });
    watchUnseenCode((what) => {
      unseen ??= what;
      if (isLoaded) throw new Error('lockbench must tell the user about this first');
    });
    const use = async (): Promise<void> => {
      const module = await loadLockModule(file!);
      after(patienceMs, done);
      // Nothing can hold back the connections of such code, so the lock is not used.
      if (unseen !== null) return;
      isLoaded = true;
      const opens = module ?? (backend === 'redis' ? await moduleOfDesign(strategy as StrategyPlan) : null);
      if (opens !== null) await useOnce(await opens({ urls }));
    };
    // The later tests report errors of the lock.
    void use()
      .catch(() => {})
      .then(() => delay(settleMs))
      .then(done);
  });
  return {
    servers: [...protocols].map(([address, protocol]) => ({ address, protocol })),
    speaks,
    unseen,
    standIns: standInPackages(),
  };
}

process.on('unhandledRejection', () => {});
answerRequests(
  async ({ strategy }: LookRequest) => ({ kind: 'looked', ...(await look(strategy)) }),
  undefined,
  () => true,
);
