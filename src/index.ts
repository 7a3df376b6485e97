/**
 * Entry point of the npm package. It exports the functions that the manual shows, and the types that they need.
 * `index.test.ts` compares these names with the manual.
 */
export { simulateLock as simulate, type SimulatedLock, type SimulateOptions } from './api/simulate.js';
export { openCatalogue, resolvePlan, runBenchmark, type BenchmarkOptions } from './api/benchmark.js';
export { effect } from './user-code/effect.js';
export { LockbenchError } from './contract/index.js';

export { acquireWithRetry, type Try } from './base/retry.js';
export { Lease, letGo } from '../strategies/shared/lease.js';
export { Releases } from '../strategies/shared/releases.js';
export { compareAndDelete, evalSha, script, setIfAbsent } from '../strategies/shared/scripts.js';
export { ballot, call, type Answer, type Tally } from '../strategies/shared/send.js';
export { singleRedisLock } from '../strategies/shared/single-redis-lock.js';

export type { Observer, Tick } from './base/observer.js';
export type { Catalogue } from './plan/catalogue.js';
export type { RawOptions } from './plan/options.js';
export type {
  AcquireOutcome,
  AcquireRequest,
  CallContext,
  Calls,
  CallsOutcome,
  Claims,
  Command,
  Effect,
  ErrorCode,
  EtcdCluster,
  ExtendOutcome,
  Failure,
  Grant,
  HandleLock,
  JobLock,
  LockFacts,
  LockFinding,
  LockModule,
  LockServers,
  LockSession,
  LockStrategy,
  ModuleLock,
  Plan,
  RedisConnection,
  RedisNode,
  ReleaseOutcome,
  Reply,
  Result,
  RunResult,
  ScriptDecl,
  SqlServer,
  StrategyDefinition,
  StrategyEnv,
  StrategyPlan,
  Topology,
  ZookeeperEnsemble,
} from './contract/index.js';
