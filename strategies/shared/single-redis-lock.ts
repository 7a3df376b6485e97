import {
  defaultTtlRules,
  type Claims,
  type Command,
  type LockStrategy,
  type OptionSpec,
  type Reply,
} from '../../src/contract/index.js';
import { IncompleteDescription } from '../../src/user-code/invalid-strategy.js';
import { call } from './send.js';
import { singleOptions, SingleSession, standardCommands, type SingleOptions } from './single-session.js';

export interface SingleRedisLock extends Partial<Pick<LockStrategy<'redis'>, 'name' | 'help' | 'redisKeys' | 'check'>> {
  /** With `ownerRelease`, lockbench also sends the release after an acquire or a release whose reply was lost. */
  readonly guarantees: Pick<Claims, 'exclusion' | 'expires' | 'ownerRelease'>;
  /** Returns the command that acquires the lock. A reply of "OK" or a positive number means success. */
  readonly acquire: (key: string, token: string, ttlMs: number) => Command;
  /** Returns the command that releases the lock. A reply of 1 means that the client still held it. */
  readonly release: (key: string, token: string) => Command;
  /** Returns the command that renews the lease. A reply of "OK" or 1 means success. Default: no renewal */
  readonly extend?: (key: string, token: string, ttlMs: number) => Command;
  /** Reads the fencing token from the reply to `acquire`. Default: no fencing tokens */
  readonly fenceOf?: (reply: Reply) => bigint | number;
}

const fields = 'guarantees acquire release extend fenceOf redisKeys name help check'.split(' ');

const incomplete = (what: string): Error => new IncompleteDescription(`singleRedisLock() needs ${what}`);

/** Returns an example of each command. Throws if the description is incomplete, as it can be in JavaScript. */
function commandsOf(lock: SingleRedisLock): readonly Command[] {
  for (const claim of ['exclusion', 'expires', 'ownerRelease'] as const)
    if (typeof lock.guarantees?.[claim] !== 'boolean') throw incomplete(`guarantees.${claim}, as true or false`);
  return (['acquire', 'release', 'extend'] as const).flatMap((name) => {
    const commandOf = lock[name];
    if (name === 'extend' && commandOf === undefined) return [];
    const command = typeof commandOf === 'function' ? commandOf('key', 'token', 1000) : undefined;
    if (command instanceof Promise) throw incomplete(`a function ${name} that returns a command, and is not async`);
    if (typeof command?.name !== 'string' || !Array.isArray(command.args))
      throw incomplete(`a function ${name} that returns a command: { name, args }`);
    // ioredis would flatten an array, and node-redis would not.
    if (command.args.some((one) => one === undefined || Array.isArray(one)))
      throw incomplete(`strings or numbers as the arguments of the ${name} command, but got an array or undefined`);
    return command;
  });
}

/**
 * Builds a strategy for one Redis server from its commands. It adds timeouts, retries, and the cleanup after a late or
 * lost reply. See docs/full-strategy.md.
 */
export function singleRedisLock(lock: SingleRedisLock): LockStrategy<'redis', SingleOptions> {
  const scripts = [...new Set(commandsOf(lock).flatMap(({ script }) => script ?? []))];
  const unknown = Object.keys(lock).find((field) => !fields.includes(field));
  if (unknown !== undefined)
    throw new IncompleteDescription(`singleRedisLock() has no field ${unknown}. Its fields are ${fields.join(', ')}`);
  const { guarantees, acquire, release, extend, fenceOf, ...description } = lock;
  const claims = { ...guarantees, toleratesDown: 0, toleratesLoss: 0, ...(fenceOf && { fences: true }) };
  return {
    name: '',
    help: '',
    ...description,
    backend: 'redis',
    topology: 'single',
    options: extend === undefined ? ({ timeout: singleOptions.timeout } as OptionSpec<SingleOptions>) : singleOptions,
    scripts,
    guarantees: () => ({ claims, ttl: defaultTtlRules }),
    async open([node], env, options) {
      const session = new SingleSession(node, env, options, {
        ...standardCommands(node, options.timeout),
        take: (key, token, ttlMs) => call(node.shared, acquire(key, token, ttlMs), options.timeout),
        releaseCommand: release,
        ...(extend && { extendCommand: extend }),
        ...(fenceOf && { fenceOf: (reply) => BigInt(fenceOf(reply)) }),
        expires: claims.expires,
        checksOwner: claims.ownerRelease,
      });
      // A lock without an expiry refuses renewals by itself. Any other lock must not get the standard renewal.
      if (extend === undefined && claims.expires) Reflect.set(session, 'extend', undefined);
      return session;
    },
  };
}
