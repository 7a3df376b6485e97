/** Pins the exports of the package. A name can be added, but never removed. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import * as lockbench from './index.js';

const values = `
CancelSource FairLease FairQueue Lease LockbenchError Releases WaitingRooms acquireWithRetry ballot ballotInTurn
billDollars call callGroup choiceKey compareAndDelete compareAndExpire costKinds costNames defaultRetry duringLimit
effect errorCodes errorData evalSha everyMsFor exitCodes fairScripts faultEvents fenceSuffix fromErrorData isBreak
keepAlive latencyNames letGo mostSeriousExitCode noCancel openCatalogue planSchemaVersion raiseFence raising
resolvePlan resourceOps resultSchemaVersion retryPolicy rowFlags runBenchmark script send sendToAll sentinelCount
setIfAbsent severeTroubles simulate singleRedisLock takeAndMint taking thresholdOperators troubles withSource`;

const types = `
AcquireOutcome AcquireRequest Addresses AffectedContender Answer Arrivals BackendClients BackendName Backlog
BenchmarkOptions BooleanField BorrowedSession Bottleneck CallContext CallFigures CallParts CallPlan Calls
CallsCoverage CallsLoad CallsOutcome CallsRun Cancel Catalogue Caught CellConflict Check CheckContext CheckResult
ChoiceField Claims ClientName Command Comparison ContenderAction CostName Costs CountEvidence CountName Counters
Course Coverage DebateChoice DebateLock DebateStories DebateStory DebateVerdict Diagram DocumentReporter DurationField
Effect EncodedHistogram Endpoint EngineName Engines Environment ErrorCode ErrorData EtcdAnswer EtcdCluster EtcdHeader
EtcdKey EtcdMoment Evidence Excuse ExtendOutcome Failure FailureCode FairRules Fault FaultContenders FaultEvent
FaultLab FaultLink FaultNeeds FaultOutcome FaultPlan FaultRecord FaultServer FaultStep FaultTrial Fencing FreeKey
Grant GrantHistory GrantRows Guard HandleLock Harm History Hold HoldSpread Holder InjectedFault IntegerField Isolate
JobCommand JobLock Judgement Judging KeepAliveEvents KeepAliveRules KeyChoice KeyFigures Lane LatencyName
LatencySummary Leak LeaseEvidence LibraryClientName LibraryClientOptions LibraryEndpoint LibraryServers LinkMode
LinkState LinkWay Load LoadFigures LoadShape LoadSpec LoadTrial LockCure LockFacts LockFigures LockFinding
LockFindingEvidence LockFindingName LockModule LockRule LockServers LockSession LockSettings LockStrategy LockTest
LockTestPart LockTrait MachineResult Measurement MetricUnit ModelDb ModuleLock Moment NodeFailure NumberField Observer
OnReply OptionField OptionSpec OptionValue Options Origin Outage OverlapCause OverlapEvidence Pause PaymentChoice
PaymentStory Persistence Plan PlannedRequests PortName Prediction RampLimit RawOptions ReasonEvidence ReasonName
RedisConnection RedisKeys RedisLockKind RedisNode RefusedWhy Release ReleaseOutcome RepeatResult Reply ReportStyle
Reporter Requests Resource ResourceEvidence ResourceHistory ResourceOperation ResourcePath ResourceRows Resources
RestartData Result RetryPlan RetryPolicy RunChecker RunResult Scene SceneBar SceneLane SceneMark SceneStep SceneTone
ScriptDecl SectionContext SeriesPoint ServerLease ServerTrouble ServersKind SessionEvent SessionFigures Settings
SimulateOptions SimulatedLock Simulation SqlAnswer SqlFailure SqlLoan SqlRow SqlServer SqlSession SqlValue
StallEvidence StoredHistograms Story StoryEvent StoryMistake StrategyEnv StrategyPlan Strike Tally TextEvidence
ThresholdOperator ThresholdPlan ThresholdResult Tick Topology TopologyKind TraceStep Trouble Try TtlRules
UntestedEvidence VariedOption Verdict Visit Wait WorkerTrouble Workload Znode Zones ZookeeperAnswer ZookeeperEnsemble
ZookeeperFailure ZookeeperRefusal ZookeeperSession StrategyDefinition`;

const sorted = (text: string): string[] => text.trim().split(/\s+/).sort();

it('exports exactly these values', () => {
  expect(Object.keys(lockbench).sort()).toEqual(sorted(values));
});

it('exports exactly these names, each by its name', () => {
  const text = ['index', 'api/earlier/deprecated']
    .map((file) => readFileSync(new URL(`${file}.d.ts`, import.meta.url), 'utf8'))
    .join('\n')
    .replace(/\/\*[^]*?\*\//g, '');
  const names = [...text.matchAll(/(\w+)\s*(?=[,}])/g)].map(([, name]) => name);
  expect(names.sort()).toEqual(sorted(values + types));
  expect(text.match(/export (type )?\*.*/g)).toEqual(["export * from './api/earlier/deprecated.js';"]);
});
