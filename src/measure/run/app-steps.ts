/** The steps that a benchmark adds for application tests. `src/apps/parts/run.ts` implements them. */
import type { Observer } from '../../base/observer.js';
import type {
  AppTest,
  BackendName,
  CallsLoad,
  CallsRun,
  Plan,
  RunResult,
  StrategyPlan,
  TestedLock,
  Verdict,
} from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { WorkerCalls, EvaluatedRound } from './lock-rounds.js';

/** The simulations of application tests, by label. */
export type AppTests = ReadonlyMap<string, AppTest>;

export interface AppSteps {
  /** Searches the files that are not in `known` for race conditions. */
  simulate(known: AppTests, observer: Observer): Promise<AppTests>;
  /** Runs the app's `setup`, and returns what the workers need to make its calls. */
  prepare(strategy: StrategyPlan, endpoints: Partial<Record<BackendName, NodeEndpoint>>): Promise<CallsRun>;
  /** Undoes `prepare`. */
  close(): void;
  /** Runs the app's `check` after a round. */
  check(strategy: TestedLock, tallies: readonly WorkerCalls[]): Promise<readonly Verdict[]>;
  /** Adds up the calls of all rounds. `shown` is the round for the charts. */
  figuresOf(
    strategy: StrategyPlan,
    rounds: readonly EvaluatedRound[],
    shown: EvaluatedRound,
    durationMs: number,
  ): CallsLoad;
  /** Adds a file's simulation to its result, so that a bug counts like any other failed check. */
  withTest(run: RunResult, test: AppTest | undefined): RunResult;
}

export type OpenAppSteps = (plan: Plan, observer: Observer, signal: AbortSignal) => AppSteps;
