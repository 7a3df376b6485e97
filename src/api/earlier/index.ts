/**
 * Exports for backward compatibility with earlier versions of lockbench. Most are re-exports, some under their old
 * names, and a few are adapters. New locks do not need them, see docs/own-lock.md.
 */
import type {
  AffectedContender,
  BackendClients,
  BorrowedSession,
  EtcdHeader,
  InjectedFault,
  LinkMode,
  PortName,
  RedisConnection,
  RunChecker,
} from '../../contract/index.js';
import type { KeepAliveLimits } from '../../base/keep-alive.js';
import type { FairQueueRules } from '../../../strategies/fair-queue/fair-queue.js';
import type { ReleaseWaiter } from '../../../strategies/shared/release-subscriptions.js';

export { CancelSource, noCancel } from '../../base/cancel.js';
export { extendIntervalFor as everyMsFor } from '../../base/keep-alive.js';
export { FairLease } from '../../../strategies/fair-queue/fair-cohort.js';
export { fairScripts } from '../../../strategies/fair-queue/fair-scripts.js';
export {
  fenceSuffix,
  raiseFenceCommand as raising,
  takeWithFenceCommand as taking,
} from '../../../strategies/shared/fences.js';
export { ReleaseSubscriptions as WaitingRooms } from '../../../strategies/shared/release-subscriptions.js';
export type { Release } from '../../../strategies/shared/releases.js';
export { raiseFence, takeWithFence as takeAndMint } from './scripts.js';
export { ballotSequentially as ballotInTurn } from '../../../strategies/shared/send.js';
export { FairQueue, keepAlive, type KeepAliveEvents } from './helpers.js';
export type { DocumentReporter, Reporter, ReportStyle } from './reporter.js';
export type { Catalogue } from '../benchmark.js';

export type Caught = AffectedContender;
export type EngineName = PortName;
export type Engines = BackendClients;
export type EtcdMoment = EtcdHeader;
export type FairRules = FairQueueRules;
export type Judging = RunChecker;
export type KeepAliveRules = KeepAliveLimits;
export type Lane = RedisConnection;
export type LinkWay = LinkMode;
export type SqlLoan = BorrowedSession;
export type Strike = InjectedFault;
export type Visit = ReleaseWaiter;
