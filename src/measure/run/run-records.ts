/** Keeps what the steps of a benchmark have returned. */
import type { Environment, ErrorTable, RunResult } from '../../contract/index.js';
import { mergeErrorTables, noErrors } from '../record/error-kinds.js';
import type { AppTests } from './app-steps.js';
import type { Checked } from './check-records.js';
import type { Rounds } from './conclude.js';
import { noRounds, withoutUnwatched, withRound, type LockRounds } from './lock-rounds.js';
import type { MeasuredRound } from './measure.js';
import type { LockTests } from './own-locks.js';
import type { PhaseResult } from './phases.js';
import { summariseRound, UncontendedResults } from './round-summary.js';
import type { RunOptions } from './run-options.js';
import type { Warmup } from './warm-up.js';

/** If Ctrl-C ends an uncontended round before this many ms, the round is discarded. */
const leastUncontendedMs = 100;

/** The key of each map is the label of a lock, such as `redlock@fanout=sequential`. */
export class RunRecords implements Rounds {
  readonly evaluated = new Map<string, LockRounds>();
  readonly free = new Map<string, UncontendedResults>();
  readonly warmups = new Map<string, NonNullable<RunResult['warmup']>>();
  readonly logLines = new Map<string, ErrorTable>();
  readonly serversOf = new Map<string, Environment['servers']>();
  /** The version of each client library, as in `{ ioredis: '5.4.1' }`. */
  readonly clients: Record<string, string> = {};
  lockTests: LockTests;
  appTests: AppTests;
  /** True if `--abort-on-fail` has ended a round early. */
  reachedLimit = false;
  readonly #unchecked: MeasuredRound[] = [];

  constructor({ lockTests = new Map(), appTests = new Map() }: RunOptions) {
    this.lockTests = lockTests;
    this.appTests = appTests;
  }

  get isEmpty(): boolean {
    return this.evaluated.size === 0 && this.free.size === 0;
  }

  addWarmups(warmups: readonly Warmup[]): void {
    for (const { label, ms, isUnsteady } of warmups) {
      const { longestMs = 0, count = 0, unsteady = 0 } = this.warmups.get(label) ?? {};
      this.warmups.set(label, {
        longestMs: Math.max(longestMs, ms),
        count: count + 1,
        unsteady: unsteady + Number(isUnsteady),
      });
    }
  }

  addMeasured(result: PhaseResult): void {
    if (result.kind === 'light-load') return void this.free.get(result.label)?.lightLoads.push(result.histogram);
    const { round } = result;
    this.reachedLimit ||= round.measured.reachedLimit;
    // In the late-release phase, a correct lock may log errors, so its output is left out.
    if (round.spec.phase !== 'late') this.#addLogLines(round);
    if (round.spec.historyFolder === null) this.#addUncontended(round);
    else this.#unchecked.push(round);
  }

  /** Removes and returns the rounds whose records have not been checked yet. */
  takeUnchecked(): readonly MeasuredRound[] {
    return this.#unchecked.splice(0);
  }

  async addChecked(results: AsyncIterable<Checked>): Promise<void> {
    for await (const checked of results) {
      const { label } = checked;
      if (checked.kind === 'servers') {
        this.serversOf.set(label, checked.servers);
        continue;
      }
      if (checked.evaluated !== null)
        this.evaluated.set(label, withRound(this.evaluated.get(label) ?? noRounds, checked.evaluated));
      const { library, version } = checked.clientOptions;
      if (typeof library === 'string' && typeof version === 'string') this.clients[library] = version;
    }
    const timed = [...this.evaluated.values()].flatMap((rounds) => rounds.timed);
    if (timed.every(({ round }) => round.watching === 'off')) return;
    for (const [label, rounds] of this.evaluated) this.evaluated.set(label, withoutUnwatched(rounds));
  }

  #addLogLines({ spec: { strategy }, measured }: MeasuredRound): void {
    const tables = measured.reports.map((report) => report.logLines);
    this.logLines.set(strategy.label, mergeErrorTables([this.logLines.get(strategy.label) ?? noErrors, ...tables]));
  }

  #addUncontended(round: MeasuredRound): void {
    const { strategy, signal, workerSet, watching } = round.spec;
    const summary = summariseRound(round);
    if (signal.aborted && (summary.result.locks === 0 || summary.result.windowMs < leastUncontendedMs)) return;
    const results = this.free.getOrInsertComputed(strategy.label, () => new UncontendedResults());
    if (watching === undefined) for (const ofLock of this.free.values()) ofLock.dropUnwatched();
    results.add(workerSet, summary, round.incidents, watching);
    results.errorTables.push(round.errorTable);
  }
}
