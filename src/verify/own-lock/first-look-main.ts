/**
 * Calls a user's lock once, and reports the addresses that it tries to connect to. The lock can reach only local fake
 * servers. This code runs in a child process, because it patches Node.js functions.
 */
import type { Socket } from 'node:net';
import { answerRequests, failOnEndlessLoop, failRequest } from '../../user-code/child-process.js';
import { after, delay } from '../../base/clock.js';
import { addressOf, protocolOf } from '../../user-code/connections.js';
import { watchUnseenCode } from '../../user-code/guard/started-code.js';
import { standInPackages } from '../../user-code/import-file.js';
import { loadLockModule, lockModuleIn, setupIn } from '../../user-code/lock-file.js';
import { isListVariable, serverVariables } from '../../user-code/server-variables.js';
import { standInMasterName, startStandInServer } from '../../user-code/stand-in-server.js';
import { isUserCode, replaceExit } from '../../user-code/user-code.js';
import { sentinelCount, type BackendName, type ModuleLock, type StrategyPlan } from '../../contract/index.js';
import { moduleOfDesign } from '../virtual-time/design-module.js';
import type { FirstLook, LookRequest } from './first-look.js';
import { LockSpread, offeredVariables } from './lock-spread.js';
import { lockServersAt } from '../../backends/registry.js';
import { guardLockNetwork } from '../../user-code/guard/lock-network.js';
import { variablesInScripts } from './loaded-scripts.js';

/** Timeout in ms for observing the lock. It starts when the lock file is loaded or a connection is blocked. */
const patienceMs = 500;
/** Time in ms to wait at the end, because clients that the lock file has created may connect a moment later. */
const settleMs = 20;
const ttlMs = 1000;
const key = 'first-look';
/** Limit of the acquires that show which servers a lock uses, and the pause in ms between them. */
const mostAcquires = 5;
const acquirePauseMs = 100;
/** Names that show whether the server depends on the lock's name. A hash puts them all on one of three in 2 of a million cases. */
const otherNames = Array.from({ length: 12 }, (_, at) => `${at.toString(36).repeat(at % 4)}${key}:${at}`);
/** Number of further processes that are imitated, to show whether the server depends on the process. */
const otherProcesses = 6;
/** Limit in ms for imitating them. */
const elsewhereLimitMs = 20_000;
const turnMs = 2;

/**
 * Waits for at least `ms`, counted in turns of the event loop. The fake servers run in this thread, so a busy machine
 * slows the wait down as much as the lock, and cannot change what is seen.
 */
async function pause(ms: number): Promise<void> {
  for (let turn = 0; turn < ms / turnMs; turn += 1) await delay(turnMs);
}

async function useOnce(lock: ModuleLock, name = key, onAcquired = (): void => {}): Promise<unknown> {
  if ('withLock' in lock) return lock.withLock(name, ttlMs, () => Promise.resolve(onAcquired()));
  const held = await lock.acquire(name, ttlMs, 0);
  onAcquired();
  return held ? lock.release(held) : null;
}

/** Repeats the acquire, because a client without an offline queue skips the servers that it is still connecting to. */
async function useUntilSettled(lock: ModuleLock, spread: LockSpread): Promise<void> {
  for (let acquires = 0; acquires < mostAcquires && !spread.isSettled; acquires += 1) {
    if (acquires > 0) await pause(acquirePauseMs);
    spread.start();
    const use = useOnce(lock, key, () => void (spread.isAcquiring = false));
    await Promise.race([use.catch(() => {}), pause(patienceMs)]);
    await pause(settleMs);
  }
  spread.isAcquiring = false;
}

/** Uses a lock that has written to one server with other names, and then as other processes would. */
async function useElsewhere(lock: ModuleLock, spread: LockSpread, reopen: () => Promise<ModuleLock>): Promise<void> {
  const uses = otherNames.map((name) => useOnce(lock, name));
  for (let count = 0; count < otherProcesses && spread.kind === undefined; count += 1) {
    Object.defineProperty(process, 'pid', { value: process.pid + 1 });
    uses.push(useOnce(await reopen()));
  }
  // A call that has timed out in its client may still send its command.
  const patience = pause(patienceMs);
  await Promise.race([Promise.all(uses).catch(() => patience), patience]);
}

/** Records which environment variables are read from now on. Returns a function that lists their names. */
function watchVariables(): () => readonly string[] {
  const [ofUser, ofPackages] = [new Set<string>(), new Set<string>()];
  process.env = new Proxy(process.env, {
    get(variables, name) {
      if (typeof name === 'string') (isUserCode(new Error()) ? ofUser : ofPackages).add(name);
      return Reflect.get(variables, name) as unknown;
    },
    has(variables, name) {
      if (typeof name === 'string') ofPackages.add(name);
      return Reflect.has(variables, name);
    },
    // Without this, the assignment would define a property, which `process.env` refuses.
    set: (variables, name, value) => Reflect.set(variables, name, value),
  });
  // An app often exits if a variable is missing. The call then throws, so that the names can still be reported.
  replaceExit(() => {});
  return () => [...new Set([...ofUser, ...ofPackages])];
}

/** Pretends that a socket is connected, so that its client writes a first message, which reveals the protocol. */
function learnProtocol(socket: Socket, onProtocol: (protocol: BackendName | null) => void): void {
  socket._write = (chunk: Buffer | string) => onProtocol(protocolOf(chunk));
  socket._writev = ([{ chunk }]) => onProtocol(protocolOf(chunk as Buffer | string));
  socket._read = () => {};
  after(0, () => {
    Reflect.set(socket, 'connecting', false);
    for (const event of ['connect', 'ready', 'secureConnect']) socket.emit(event);
  });
}

async function look({ strategy, listsVariables, offer }: LookRequest): Promise<FirstLook> {
  const { file, env = [], topology, backend } = strategy;
  let speaks: BackendName | null = null;
  let endSoon = (): void => {};
  const onClient = (protocol: BackendName | null): void => {
    speaks ??= protocol;
    // Stop early for other protocols, because the fake server speaks only Redis.
    if (protocol !== 'redis') endSoon();
  };
  let masterName: string | null = null;
  const spread = new LockSpread(topology.nodes, key);
  const startOne = (at: number) =>
    startStandInServer({
      grantsLocks: offer !== undefined,
      onClient,
      onMasterName: (name) => (masterName = name),
      onCommands: (names, text) => spread.record(at, names, text),
    });
  const start = (length: number) => Promise.all(Array.from({ length }, (_, at) => startOne(at)));
  const nodes = await start(topology.nodes + topology.replicas);
  const sentinels = await start(topology.kind === 'sentinel' ? sentinelCount : 0);
  const named = [...nodes, ...sentinels];
  const role = sentinels.length > 0 && { sentinel: { sentinels, masterName: standInMasterName, addresses: [] } };
  const servers = lockServersAt(
    nodes.map((node) => ({ ...node, ...role })),
    backend,
  );
  Object.assign(
    process.env,
    offer === 'lists' ? offeredVariables(env, servers) : serverVariables(env, topology, servers),
  );
  Error.stackTraceLimit = 40;
  failOnEndlessLoop(file!);
  const protocols = new Map<string, BackendName | null>();
  let unseen: string | null = null;
  let isLoaded = false;
  let isFailing = false;
  let hasSetup = false;
  const variablesRead = listsVariables ? watchVariables() : () => [];
  await new Promise<void>((done) => {
    endSoon = () => void after(settleMs, done);
    guardLockNetwork({
      allowed: () => named.map(addressOf),
      variables: env,
      onOther(address, socket) {
        protocols.getOrInsert(address, null);
        if (socket !== null) learnProtocol(socket, (protocol) => protocols.set(address, protocol));
        after(patienceMs, done);
      },
      // The real tests report this refusal.
      refuse: endSoon,
      onMissingConsent: failRequest,
    });
    watchUnseenCode((what) => {
      unseen ??= what;
      if (isLoaded) throw new Error('lockbench must tell the user about this first');
    });
    const use = async (): Promise<unknown> => {
      const module = await loadLockModule(file!);
      hasSetup = (await setupIn(file!)) !== undefined;
      let isElsewhere = false;
      const limitMs = offer === undefined ? patienceMs : (mostAcquires + 1) * (patienceMs + acquirePauseMs);
      void pause(limitMs).then(() => isElsewhere || done());
      // Skip the call if some connections cannot be intercepted, for example those from worker threads.
      if (unseen !== null) return;
      isLoaded = true;
      const opens = module ?? (backend === 'redis' ? await moduleOfDesign(strategy as StrategyPlan) : null);
      if (opens === null) return;
      const lock = await opens(servers);
      if (offer === undefined) return useOnce(lock);
      await useUntilSettled(lock, spread);
      // Loading the file again can take long, and only a list in a variable lets it choose a server at that time.
      const reopens = env.some(isListVariable) ? lockModuleIn(file!, [], topology) : opens;
      if (!spread.hasOneCopy) return;
      isElsewhere = true;
      void pause(elsewhereLimitMs).then(done);
      await useElsewhere(lock, spread, async () => reopens(servers));
    };
    // Ignore errors of the lock here. The real tests report them later.
    void use()
      .catch(() => void (isFailing = true))
      .then(() => pause(settleMs))
      .then(done);
  });
  return {
    servers: [...protocols].map(([address, protocol]) => ({ address, protocol })),
    speaks,
    masterName,
    unseen,
    standIns: standInPackages(),
    variables: variablesRead(),
    ...(listsVariables && { setVariables: Object.getOwnPropertyNames(process.env) }),
    namedInScripts: listsVariables && isLoaded ? variablesInScripts(Object.keys(strategy.envValues ?? {})) : null,
    isFailing,
    hasSetup,
    spread: spread.kind,
  };
}

process.on('unhandledRejection', () => {});
answerRequests(
  async (request: LookRequest) => ({ kind: 'looked', ...(await look(request)) }),
  undefined,
  () => true,
);
