/** Detects the servers that a user's lock tries to connect to. No data is sent to those servers. */
import { RequestChild } from '../../user-code/child-process.js';
import { isEndlessLoop } from '../../user-code/endless-loops.js';
import { loadLimitMs, whileLoading } from '../../user-code/load-limit.js';
import type { OtherServer } from '../../backends/other-servers.js';
import { backends } from '../../backends/registry.js';
import { isReadable } from '../../backends/startup-writes.js';
import { defaultQuorumSize, type BackendName } from '../../contract/index.js';
import { consentWords, currentPermission } from '../../user-code/permission.js';
import { warnUser } from '../../user-code/warnings.js';
import { isListVariable } from '../../user-code/server-variables.js';
import type { LockSource } from '../real-time/protocol.js';
import type { Spread } from './lock-spread.js';

export interface FirstLook {
  /** Servers other than the test servers that the lock tries to connect to. */
  readonly servers: readonly OtherServer[];
  /** The protocol that the lock speaks to the test servers, such as `redis`. Null if unknown. */
  readonly speaks: BackendName | null;
  /** The name of the primary about which the lock asks a sentinel. Null if it asks no sentinel of the test. */
  readonly masterName: string | null;
  /** The reason why lockbench cannot see all connections, such as "starts threads". Null if it can. */
  readonly unseen: string | null;
  /** Packages that the user's file imports but has not installed. lockbench supplies its own copies. */
  readonly standIns: readonly string[];
  /** Names of the environment variables that the lock reads. Those that only its packages read come last. */
  readonly variables: readonly string[];
  /** Names of the variables that were set in the end, also by the lock itself. Missing if they were not listed. */
  readonly setVariables?: readonly string[];
  /** The variables of `envValues` that the loaded code mentions, and so may read later. Null if it was not searched. */
  readonly namedInScripts: readonly string[] | null;
  /** True if the lock threw an error. After a connection, the fake server can be the cause. */
  readonly isFailing: boolean;
  /** True if the file exports a function `setup`. */
  readonly hasSetup: boolean;
  /** Missing if the lock used only one server. Only a request with `offer` checks that. */
  readonly spread?: Spread | undefined;
}

export interface LookRequest {
  readonly kind: 'look';
  readonly strategy: LockSource;
  readonly listsVariables: boolean;
  /** Who gets all addresses: only `urls` and lists such as `REDIS_URLS`, or the variables as in a run. */
  readonly offer?: 'lists' | 'as-in-run';
}

/** Time limit in ms for the first use of the lock. It is added to the time limit for loading the file. */
const useLimitMs = 15_000;

const nothingSeen: FirstLook = {
  servers: [],
  speaks: null,
  masterName: null,
  unseen: null,
  standIns: [],
  variables: [],
  namedInScripts: null,
  isFailing: false,
  hasSetup: false,
};

/** Cache of results by lock file and server settings, because one command may ask several times. */
const looks = new Map<string, Promise<FirstLook>>();

/** @param listsVariables If false, `variables` stays empty and `namedInScripts` null. Watching them slows the lock down. */
export function lookAtLock(strategy: LockSource, listsVariables = false): Promise<FirstLook> {
  return lookOnce({ kind: 'look', strategy, listsVariables });
}

/** Tells the user if lockbench cannot check what a lock sends to the user's own server while it loads. */
export async function warnIfUnguarded(lock: LockSource): Promise<void> {
  if (lock.file === null || currentPermission().allowsStartupWrites) return;
  const reason = isReadable(lock.backend) ? (await lookAtLock(lock)).unseen : `uses ${backends[lock.backend].product}`;
  if (reason === null) return;
  const isPartlyChecked = isReadable(lock.backend) && !lock.file.startsWith('exec:');
  const text = isPartlyChecked
    ? `${lock.label}: ${reason}. lockbench checks what its JavaScript clients send to your server while it loads, but not that code`
    : `${lock.label}: lockbench cannot keep this lock from changing your server while it loads, because it ${reason}`;
  warnUser(text, `startup ${lock.file}`);
}

/**
 * Returns how a Redis lock uses several independent servers. Undefined if it uses only one of them.
 * @param chosenNodes The number of servers that the user has asked for, or 1
 */
export async function spreadOf(
  lock: Pick<LockSource, 'label' | 'file' | 'env' | 'envValues'>,
  chosenNodes: number,
): Promise<Spread | undefined> {
  const topology = { kind: 'quorum', nodes: chosenNodes > 1 ? chosenNodes : defaultQuorumSize, replicas: 0 } as const;
  const strategy = { ...lock, backend: 'redis', topology } as const;
  const lookWith = async (offer: 'lists' | 'as-in-run') =>
    (await lookOnce({ kind: 'look', strategy, listsVariables: false, offer })).spread;
  // In a run on several servers, a variable such as REDIS_HOST gets a list too, which may break the lock.
  const mayGetOtherLists = chosenNodes === 1 && !(lock.env ?? []).every(isListVariable);
  if (mayGetOtherLists && (await lookWith('lists')) === undefined) return undefined;
  return lookWith('as-in-run');
}

function lookOnce(request: LookRequest): Promise<FirstLook> {
  const { strategy, listsVariables, offer } = request;
  const { file, env, envValues, dotenv, topology, backend } = strategy;
  const key = JSON.stringify([file, env, envValues, dotenv, topology, backend, listsVariables, offer, consentWords()]);
  if (!looks.has(key)) looks.set(key, look(request));
  return looks.get(key)!;
}

async function look(request: LookRequest): Promise<FirstLook> {
  const { strategy } = request;
  if (strategy.file!.startsWith('exec:')) return { ...nothingSeen, unseen: 'is another program' };
  const main = new URL('./first-look-main.js', import.meta.url);
  const options = { env: process.env, extraEnv: strategy.envValues, quiet: true };
  const child = new RequestChild<LookRequest, FirstLook & { readonly kind: 'looked' }>(strategy.label, main, options);
  try {
    return await whileLoading(strategy.label, child.ask(request, loadLimitMs() + useLimitMs, 'looked'));
  } catch (error) {
    if (!child.isLost || isEndlessLoop(error)) throw error;
    // The lock crashed or hung. Return an empty result, because the main tests report this problem later.
    return nothingSeen;
  } finally {
    await child.kill();
  }
}
