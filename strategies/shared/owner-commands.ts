/**
 * Commands that release or extend a Redis lock only if the caller owns it. Redis 8.4 and Valkey 9.0 have commands for
 * this (`DELEX`, `DELIFEQ`, `SET ... IFEQ`). Older servers need Lua scripts.
 */
import {
  LockbenchError,
  type Command,
  type RedisNode,
  type Reply,
  type StrategyEnv,
} from '../../src/contract/index.js';
import { compareAndDelete, compareAndExpire, evalSha } from './scripts.js';
import { call, type Answer } from './send.js';

export interface OwnerCommands {
  release(key: string, token: string): Command;
  extend(key: string, token: string, ttlMs: number): Command;
}

export const releaseOptions = {
  release: {
    kind: 'choice',
    default: 'auto',
    choices: ['auto', 'native', 'script'],
    help: 'how to release and renew the lock: with a Lua script, with the conditional commands of newer servers (native), or native where supported (auto)',
  },
} as const;

export interface ReleaseOptions {
  /** Value of the option `release`: "auto", "native" or "script". If it is missing, the lock uses Lua scripts. */
  readonly release?: string;
}

export const scripted: OwnerCommands = {
  release: (key, token) => evalSha(compareAndDelete, key, token),
  extend: (key, token, ttlMs) => evalSha(compareAndExpire, key, token, ttlMs),
};

const deletions = {
  DELEX: (key: string, token: string): Command => ({ name: 'DELEX', args: [key, 'IFEQ', token] }),
  DELIFEQ: (key: string, token: string): Command => ({ name: 'DELIFEQ', args: [key, token] }),
} as const;
const names = ['DELEX', 'DELIFEQ'] as const;

function nativeCommands(name: (typeof names)[number]): OwnerCommands {
  return {
    release: deletions[name],
    extend: (key, token, ttlMs) => ({ name: 'SET', args: [key, token, 'IFEQ', token, 'PX', ttlMs] }),
  };
}

/**
 * Chooses how to release and extend locks: with the commands of newer servers (DELEX, DELIFEQ), or with Lua scripts.
 * Asks the servers which commands they support, and ignores servers that do not answer.
 * If `keyPrefix` is set, also tests the command on an unused key, because an ACL may forbid the command.
 */
export async function ownerCommands(
  nodes: readonly RedisNode[],
  { release: choice = 'script' }: ReleaseOptions,
  timeoutMs: number,
  { keyPrefix }: Pick<StrategyEnv, 'keyPrefix'> = {},
): Promise<OwnerCommands> {
  if (choice === 'script') return scripted;
  const askAll = (command: Command): Promise<Answer[]> =>
    Promise.all(nodes.map(({ shared }) => call(shared, command, timeoutMs)));
  const answers = await askAll({ name: 'COMMAND', args: ['INFO', ...names] });
  const known = answers.flatMap(({ reply }) => (Array.isArray(reply) ? [reply as readonly Reply[]] : []));
  let forbidden: { readonly name: string; readonly message: string } | null = null;
  for (const [at, name] of names.entries()) {
    if (!known.every((reply) => Array.isArray(reply[at]))) continue;
    const native = nativeCommands(name);
    const tried = keyPrefix === undefined ? [] : await askAll(native.release(`${keyPrefix}unused`, 'nobody'));
    const refusal = tried.map(({ failure }) => failure?.message ?? '').find((text) => /^(NOPERM|ERR) /.test(text));
    if (refusal?.startsWith('NOPERM') === true) forbidden ??= { name, message: refusal };
    // With `release=auto` and a key prefix, COMMAND INFO is not trusted: the command must also succeed on a test key.
    // The fallback is a Lua script, which works on every server.
    const trustsList = known.length > 0 && (keyPrefix === undefined || choice === 'native');
    if (refusal === undefined && (trustsList || tried.some(({ failure }) => failure === null))) return native;
  }
  if (choice === 'auto') return scripted;
  if (forbidden !== null)
    throw new LockbenchError(
      'NO_PERMISSION',
      `release=native needs the command ${forbidden.name}, but the server refuses it: ${forbidden.message}`,
      `Use release=auto, which falls back to a Lua script. Or add +${forbidden.name.toLowerCase()} to the ACL of the Redis user.`,
    );
  throw new LockbenchError(
    'BAD_PLAN',
    'release=native needs a server with the command DELEX (Redis 8.4) or DELIFEQ (Valkey 9.0)',
    'Use release=auto, which falls back to a Lua script if the server has no such command.',
  );
}

/** Returns whether the reply to a release or an extension means success: the caller still owned the lock. */
export function isOwned(reply: Reply): boolean {
  return reply === 1 || reply === 'OK';
}

/**
 * Returns whether a release checks who owns the lock. A plain DEL does not, and can delete the lock of another client.
 */
export function checksOwner({ name, script }: Command): boolean {
  return script !== undefined || name in deletions;
}
