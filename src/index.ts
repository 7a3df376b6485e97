/** Entry point of the npm package. It exports the functions that benchmark and test locks, and their types. */
export * from './contract/index.js';
export * from './api/strategy-tools.js';
export * from './api/earlier/index.js';
export { openCatalogue, resolvePlan, runBenchmark, type BenchmarkOptions } from './api/benchmark.js';
export type { LockStrategy } from './api/earlier/strategy.js';
export { simulateLock as simulate, type SimulateOptions, type SimulatedLock } from './api/simulate.js';
export { effect } from './base/user-code/effect.js';
export type { RawOptions } from './plan/options.js';
export type { Observer, Tick } from './base/observer.js';
