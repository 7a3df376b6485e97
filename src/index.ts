/**
 * The exports of the npm package: functions that run benchmarks, and the types of their results and of lock
 * modules.
 */
export * from './contract/index.js';
export * from './api/earlier/index.js';
export { openCatalogue, resolvePlan, runBenchmark, type BenchmarkOptions } from './api/benchmark.js';
export type { LockStrategy } from './api/earlier/strategy.js';
export { simulateLock as simulate, type SimulateOptions, type SimulatedLock } from './api/simulate.js';
export type { RawOptions } from './plan/options.js';
export type { Observer, Tick } from './base/observer.js';
