/** Completes a strategy from a user's file with defaults, and checks what its functions return. */
import { inspect } from 'node:util';
import {
  defaultTtlRules,
  type AcquireOutcome,
  type AdapterSession,
  type Claims,
  type LockStrategy,
  type StrategyDefinition,
} from '../contract/index.js';
import { InvalidStrategy } from './invalid-strategy.js';
import { nameOfFile } from './lock-file.js';
import { omit } from '../base/omit.js';

const shown = (value: unknown): string => inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 60 });

/** Returns the fields of any value. A primitive, null and undefined have none. */
const fieldsOf = (value: unknown): Record<string, unknown> => Object(value) as Record<string, unknown>;

/** Refuses the fields that were renamed. In a copy of another strategy, they would be ignored without a word. */
function refuseRenamedFields(strategy: StrategyDefinition, file: string): void {
  const { judge, engine } = fieldsOf(strategy);
  const problems: string[] = [];
  if (judge !== undefined) problems.push('judge is no longer supported. Rename it to guarantees');
  if (typeof engine === 'string') {
    const replacement = engine === 'library' ? "backend: 'redis' and library" : `backend: '${engine}'`;
    problems.push(`engine is no longer supported. Replace it with ${replacement}`);
  }
  if (problems.length > 0) throw new InvalidStrategy(file, problems.join('; '));
}

/** A missing function stays missing, so that `checkStrategy` can list it with all other problems. */
export function completeStrategy(strategy: StrategyDefinition, file: string): LockStrategy {
  refuseRenamedFields(strategy, file);
  const { help = '', options = {}, scripts } = strategy;
  const open: LockStrategy['open'] = async (...given) => completeSession(await strategy.open(...given), file);
  return {
    ...strategy,
    name: nameOfFile(file),
    help,
    options,
    ...(scripts && { scripts }),
    ...(strategy.check && { check: strategy.check.bind(strategy) }),
    ...(typeof strategy.guarantees === 'function' && { guarantees: checkedGuarantees(strategy, file) }),
    ...(typeof strategy.open === 'function' && { open }),
  } as LockStrategy;
}

function checkedGuarantees(strategy: StrategyDefinition, file: string): LockStrategy['guarantees'] {
  return (options, topology) => {
    let result;
    try {
      result = strategy.guarantees(options, topology);
    } catch (error) {
      throw new InvalidStrategy(file, `guarantees() threw ${String(error)}`);
    }
    if (typeof result === 'object' && result !== null) {
      if ('refused' in result && fieldsOf(result)['refused'] !== undefined) return result;
      // Without this claim, two holders would silently be no violation.
      if ('claims' in result && fieldsOf(result.claims)['exclusion'] !== undefined) {
        return {
          ...omit(result as typeof result & { refused?: undefined }, 'refused'),
          claims: checkedClaims(result.claims, file),
          ttl: { ...defaultTtlRules, ...result.ttl },
        };
      }
    }
    throw new InvalidStrategy(
      file,
      `guarantees() returned ${shown(result)}, which has neither claims.exclusion nor refused`,
    );
  };
}

const isClaimRequired: Readonly<Record<Exclude<keyof Claims, 'isSharded'>, boolean>> = {
  exclusion: true,
  expires: true,
  ownerRelease: true,
  toleratesDown: false,
  toleratesLoss: false,
  recoversMs: false,
  fences: false,
  lease: false,
  volatile: false,
  fifo: false,
  needsNoSession: false,
  honoursWaitTime: false,
};

/** Rejects a misspelt or missing claim, because the lock would be tested against guarantees that it did not make. */
function checkedClaims(claims: Claims, file: string): Claims {
  const names = Object.keys(isClaimRequired) as (keyof typeof isClaimRequired)[];
  const unknown = Object.keys(claims).find((name) => !Object.hasOwn(isClaimRequired, name));
  if (unknown !== undefined)
    throw new InvalidStrategy(file, `there is no guarantee ${unknown}. Use one of ${names.join(', ')}`);
  const missing = names.find((name) => isClaimRequired[name] && typeof claims[name] !== 'boolean');
  if (missing !== undefined) throw new InvalidStrategy(file, `the guarantee ${missing} must be true or false`);
  const given: Partial<Claims> = claims;
  return { ...claims, toleratesDown: given.toleratesDown ?? 0, toleratesLoss: given.toleratesLoss ?? 0 };
}

function checkKind(result: unknown, method: string, kinds: readonly string[], file: string): void {
  if (kinds.includes(String(fieldsOf(result)['kind']))) return;
  throw new InvalidStrategy(
    file,
    `${method}() returned ${shown(result)}, but must return an object whose kind is one of ${kinds.join(', ')}`,
  );
}

function checkAcquire(outcome: AcquireOutcome, file: string): void {
  checkKind(outcome, 'acquire', ['granted', 'refused', 'cancelled', 'unknown'], file);
  if (outcome.kind !== 'granted') return;
  const { validUntilMs, onLost } = fieldsOf(outcome.grant);
  if (typeof validUntilMs === 'number' && typeof onLost === 'function') return;
  throw new InvalidStrategy(
    file,
    `acquire() returned the grant ${shown(outcome.grant)}, which needs validUntilMs and onLost(). Use new Lease()`,
  );
}

function completeSession(opened: unknown, file: string): AdapterSession {
  const missing = ['acquire', 'release'].filter((method) => typeof fieldsOf(opened)[method] !== 'function');
  if (missing.length > 0)
    throw new InvalidStrategy(
      file,
      `open() returned ${shown(opened)}, which has no ${missing.map((name) => `${name}()`).join(' and no ')}`,
    );
  const own = opened as Pick<AdapterSession, 'acquire' | 'release'> & Partial<AdapterSession>;
  // The checks remove themselves after the first success, so that they add nothing to the measured latency.
  const session: AdapterSession = {
    async acquire(key, request) {
      const outcome = await own.acquire(key, request);
      checkAcquire(outcome, file);
      if (outcome.kind === 'granted') session.acquire = (...given) => own.acquire(...given);
      return outcome;
    },
    async release(grant) {
      const outcome = await own.release(grant);
      checkKind(outcome, 'release', ['released', 'lost', 'unknown'], file);
      session.release = (later) => own.release(later);
      return outcome;
    },
    ...(own.extend && { extend: own.extend.bind(own) }),
    ...(own.clientOptions && { clientOptions: own.clientOptions }),
    hasOwnConnections: own.hasOwnConnections ?? false,
    signalProcesses: (signal) => own.signalProcesses?.(signal),
    loseLocks: () => own.loseLocks?.(),
    quiesce: async () => own.quiesce?.(),
    backlog: () => own.backlog?.() ?? { pending: 0, peak: 0, dropped: 0 },
    close: async () => own.close?.(),
  };
  return session;
}
