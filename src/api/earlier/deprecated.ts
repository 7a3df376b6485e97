/** Names that earlier versions have exported. They keep working, and new programs do not need them. */
export {
  /** @deprecated Internal. */
  billDollars,
  /** @deprecated Internal. */
  choiceKey,
  /** @deprecated Internal. */
  costKinds,
  /** @deprecated Internal. */
  duringLimit,
  /** @deprecated Internal. */
  errorData,
  /** @deprecated Internal. */
  fromErrorData,
  /** @deprecated Internal. */
  isBreak,
  /** @deprecated Internal. */
  mostSeriousExitCode,
  /** @deprecated Internal. */
  resourceOps,
  /** @deprecated Internal. */
  sentinelCount,
  /** @deprecated Internal. */
  severeTroubles,
  /** @deprecated Internal. */
  thresholdOperators,
  /** @deprecated Internal. */
  type DebateChoice,
  /** @deprecated Internal. */
  type DebateLock,
  /** @deprecated Internal. */
  type DebateStories,
  /** @deprecated Internal. */
  type DebateStory,
  /** @deprecated Internal. */
  type DebateVerdict,
  /** @deprecated Internal. */
  type PaymentChoice,
  /** @deprecated Internal. */
  type PaymentStory,
  /** @deprecated Internal. */
  type Scene,
  /** @deprecated Internal. */
  type SceneBar,
  /** @deprecated Internal. */
  type SceneLane,
  /** @deprecated Internal. */
  type SceneMark,
  /** @deprecated Internal. */
  type SceneStep,
  /** @deprecated Internal. */
  type SceneTone,
  /** @deprecated Internal. */
  type ServerTrouble,
  /** @deprecated Internal. */
  type WorkerTrouble,
} from '../../contract/index.js';
export {
  /** @deprecated Internal. */
  ballotInTurn,
  /** @deprecated Internal. */
  CancelSource,
  /** @deprecated Internal. */
  everyMsFor,
  /** @deprecated Internal. */
  FairLease,
  /** @deprecated Internal. */
  FairQueue,
  /** @deprecated Internal. */
  fairScripts,
  /** @deprecated Internal. */
  fenceSuffix,
  /** @deprecated Internal. */
  keepAlive,
  /** @deprecated Internal. */
  noCancel,
  /** @deprecated Internal. */
  raiseFence,
  /** @deprecated Internal. */
  raising,
  /** @deprecated Internal. */
  takeAndMint,
  /** @deprecated Internal. */
  taking,
  /** @deprecated Internal. */
  WaitingRooms,
  /** @deprecated Internal. */
  type Caught,
  /** @deprecated Internal. */
  type DocumentReporter,
  /** @deprecated Internal. */
  type EngineName,
  /** @deprecated Internal. */
  type Engines,
  /** @deprecated Internal. */
  type EtcdMoment,
  /** @deprecated Internal. */
  type FairRules,
  /** @deprecated Internal. */
  type Judging,
  /** @deprecated Internal. */
  type KeepAliveEvents,
  /** @deprecated Internal. */
  type KeepAliveRules,
  /** @deprecated Internal. */
  type Lane,
  /** @deprecated Internal. */
  type LinkWay,
  /** @deprecated Internal. */
  type Release,
  /** @deprecated Internal. */
  type Reporter,
  /** @deprecated Internal. */
  type ReportStyle,
  /** @deprecated Internal. */
  type SqlLoan,
  /** @deprecated Internal. */
  type Strike,
  /** @deprecated Internal. */
  type Visit,
} from './index.js';
export type { Catalogue } from './index.js';
