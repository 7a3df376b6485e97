/** Entry point of a child process that runs a user's lock. A separate process lets tests pause and kill the clients. */
import { LockTraffic } from '../../backends/lock-traffic.js';
import { exchangeTexts } from '../../backends/shared/exchange-text.js';
import type { Exchange } from '../../backends/shared/exchanges.js';
import { guardStartup } from '../../backends/startup-writes.js';
import { placeOfUrl } from '../../user-code/server-variables.js';
import { exitWithParent, sendToParentNow } from '../../user-code/child-process.js';
import { interceptWallClock, stepWallClock } from '../../base/client-clock.js';
import { delay, nowMs, watchStalls } from '../../base/clock.js';
import { renderer, type Render } from '../../base/outside-data.js';
import { marking } from '../../base/placeholders.js';
import { watchUnseenCode } from '../../user-code/guard/started-code.js';
import { loadLockModule, whyNoLock } from '../../user-code/lock-file.js';
import { errorOf, replaceExit, type LockError } from '../../user-code/user-code.js';
import { errorData } from '../../contract/errors.js';
import type { ModuleLock } from '../../contract/index.js';
import { runCall } from '../test-cases/call.js';
import { nameServers } from '../own-lock/named-servers.js';
import type { FromClient, OpenRequest, ToClient } from './protocol.js';
import { watchCommands } from './command-places.js';
import { recordSentCommands } from './sent-commands.js';
import { replicaWaitIn } from '../test-cases/replica-wait.js';
import { crashOf } from '../test-cases/crash.js';

/** Time limit in ms for the warm-up call, which opens the lock's connections. */
const warmUpMs = 5_000;

/** Controls the external programs that implement an `exec:` lock. */
interface Programs {
  signal(signal: NodeJS.Signals): void;
  start(count: number, name: string): Promise<void>;
}

let lock: ModuleLock | null = null;
let programs: Programs | null = null;
let hasUnseenCode = false;

function report(message: FromClient): void {
  sendToParentNow(message);
}

function reportExchange(one: Exchange, render: Render): void {
  const { command, reply } = exchangeTexts(one, render);
  const action = one.request === null ? 'is notified:' : `sends ${command} →`;
  report({ kind: 'exchanged', atMs: nowMs(), text: `${action} ${reply}` });
}

async function open(request: OpenRequest): Promise<void> {
  const { strategy, servers, endpoints, isExternal, namePrefix, warmUpName, clients } = request;
  marking.secret = request.markSecret;
  // The parent finds the test case of a command by the prefix of its lock name.
  const render = renderer({ names: `${RegExp.escape(namePrefix)}\\d+-` });
  const refuse = (error: Error): void => report({ kind: 'refused', error: errorData(error) });
  await watchCommands(strategy.file!, (command, place) => report({ kind: 'sends', command, place }));
  const addresses = servers.urls.map(placeOfUrl);
  const guard = await guardStartup({ lock: strategy, endpoints, isExternal, addresses, keyPrefix: namePrefix, refuse });
  const connected = nameServers(strategy, servers, refuse);
  const endRecording = recordSentCommands();
  if (['zookeeper', 'etcd'].includes(strategy.backend))
    new LockTraffic(endpoints, strategy.backend).observer = {
      beforeChange() {},
      ended: (one) => reportExchange(one, render),
    };
  const opened = await (await loadLockModule(strategy.file!))!(servers);
  const wrong = whyNoLock(opened);
  if (wrong !== null) return report({ kind: 'crashed', error: { text: wrong, place: null } });
  lock = opened;
  if (strategy.file!.startsWith('exec:')) programs = opened as unknown as Programs;
  await programs?.start(clients, warmUpName);
  const order = { name: warmUpName, ttlMs: 1000, waitMs: 0, jobMs: 1, fails: false, extendAfterMs: null };
  // The first event is the end of the acquire, so the commands of the release are not recorded.
  await Promise.race([runCall(lock, order, endRecording), delay(warmUpMs)]);
  await guard?.afterFirstCall();
  watchStalls((fromMs) => report({ kind: 'stalled', fromMs, untilMs: nowMs() }));
  const runsJobs = 'withLock' in lock;
  report({
    kind: 'opened',
    runsJobs,
    canExtend: !runsJobs && 'extend' in lock,
    isLeaderElection: lock.isLeaderElection === true,
    replicaWait: replicaWaitIn(endRecording()),
    connected: [...connected],
    connections: process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length,
    hasUnseenCode,
  });
}

function pause(ms: number): void {
  programs?.signal('SIGSTOP');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  programs?.signal('SIGCONT');
}

function die(): void {
  programs?.signal('SIGKILL');
  process.kill(process.pid, 'SIGKILL');
}

function crash(error: LockError): boolean {
  report({ kind: 'crashed', error });
  die();
  return true;
}

exitWithParent(undefined, (error, isRejection) => crash(crashOf(error, isRejection)));
replaceExit((call) => crash(errorOf(call)));
interceptWallClock();
watchUnseenCode(() => void (hasUnseenCode = true));
process.on('message', (request: ToClient) => {
  switch (request.kind) {
    case 'open':
      return void open(request).catch((error: unknown) => crash(errorOf(error)));
    case 'call':
      return void runCall(lock!, request.order, (event) => report({ kind: 'event', id: request.id, event }));
    case 'pause':
      return pause(request.ms);
    case 'set-clock':
      return void stepWallClock(request.aheadMs);
    case 'die':
      return die();
  }
});
