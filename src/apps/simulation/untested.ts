/** Keeps track of which work of the app has run to its end, and names the rest. */
import { Undecided } from './gates/gate.js';
import type { AppRunner } from './app-runner.js';
import type { Run, Step } from './record.js';
import { keyItem } from './rule/items.js';
import { writesIn } from './rule/refusals.js';
import { stepText } from './step-lines.js';
import { ids } from './test-case.js';

export class Untested {
  /** The steps of each tick that changes something, and the reason for each one that was not tested, by its handler. */
  readonly ticks = new Map<number, readonly Step[]>();
  readonly failedTicks = new Map<number, string>();
  readonly #seen = new Set<string>();

  /** @param alone A run of each call. */
  constructor(
    private readonly appRunner: AppRunner,
    private readonly alone: ReadonlyMap<string, Run>,
  ) {}

  /** Returns why a handler was not tested. Null if it was. */
  #reasonOf(at: number): string | null {
    const { handlers, stopped, awaiting, ended } = this.appRunner.stage.jobs;
    const isQueue = handlers[at]!.kind === 'queue';
    const error = ended.get(at);
    const failure =
      isQueue && awaiting.size > 0 && error === null ? undefined : (stopped.get(at) ?? this.failedTicks.get(at));
    if (failure !== undefined) return failure;
    if (error === undefined) return isQueue ? 'none has run' : 'it has not run';
    if (error !== null) return `it always throws "${error.slice(0, 100)}"`;
    return isQueue || this.ticks.has(at) ? null : 'it found nothing to change';
  }

  get testedJobs(): readonly string[] {
    return [
      ...new Set(
        this.appRunner.stage.jobs.handlers.flatMap(({ name }, at) => (this.#reasonOf(at) === null ? name : [])),
      ),
    ];
  }

  /** The reason if a loaded worker has never got the job that was stored for it. */
  get whyUndecided(): string | null {
    const { handlers, fed, ended, stopped, whyUnfit } = this.appRunner.stage.jobs;
    const starved = [...fed].find((at) => !ended.has(at) && !stopped.has(at));
    return (
      whyUnfit ?? (starved === undefined ? null : `${handlers[starved]!.name} was queued, but its worker never got it`)
    );
  }

  get all(): readonly string[] {
    const { jobs, keptAway, stoppedWork, servers } = this.appRunner.stage;
    const tested = this.testedJobs;
    const all = [
      ...jobs.handlers.flatMap(({ name, kind }, at) =>
        this.#reasonOf(at) === null || (kind === 'queue' && tested.includes(name))
          ? []
          : `${name} (${this.#reasonOf(at)})`,
      ),
      ...(stoppedWork === null ? [] : [stoppedWork]),
      ...jobs.leftOut,
      ...[...this.alone].flatMap(([name, run]) =>
        this.#queuesIn(run).map((queue) => `the work that ${name} leaves in ${queue}`),
      ),
      ...this.#seen,
      ...(servers.fallbacks.keepsNewTables
        ? servers.postgres!.snapshot.newTables.map(({ name }) => `the creation of ${name}`)
        : []),
      ...[...keptAway].map((one) => `background work that got no connection to ${one}`),
    ];
    return [...new Set(all)];
  }

  /** Returns one key for each queue that a run has filled. One script can write several keys of its queue. */
  #queuesIn({ steps, keys }: Run): readonly string[] {
    const drained = [...this.ticks.values()].flat().flatMap(({ access }) => access.changes);
    const lists = keys.filter(({ value, name }) => Array.isArray(value) && value.length > 0 && !drained.includes(name));
    lists.sort((a, b) => b.name.localeCompare(a.name));
    return steps
      .filter(({ access }) => /[lr]push|xadd|script/.test(access.verb))
      .flatMap(({ access }) => lists.find(({ name }) => access.writes.includes(name)) ?? [])
      .map((key) => keyItem(key).source);
  }

  noteTick(handler: number, steps: readonly Step[]): void {
    if (writesIn(steps).length === 0) return;
    const all = [...(this.ticks.get(handler) ?? []), ...steps];
    this.ticks.set(handler, [...new Map(all.map((step) => [stepText(step), step])).values()]);
  }

  async noteTimers(): Promise<void> {
    for (const { name } of await this.appRunner.pendingTimers()) this.#seen.add(name);
  }

  /** Lets time pass after each call, and notes the data that work in the background changes, or shares with that call. */
  async watchBackground(): Promise<void> {
    const tested = new Set([...this.ticks.values()].flat().map(stepText));
    for (const [name, { steps }] of this.alone) {
      const written = new Set(
        steps.flatMap(({ access, server }) => (server === 'Redis' ? access.writes : access.changes)),
      );
      if (written.size === 0) continue;
      const background = await this.appRunner.watchBackground({ name, id: ids[0] }).catch((error: unknown) => {
        if (error instanceof Undecided) return [];
        throw error;
      });
      const untested = background.filter((step) => !tested.has(stepText(step)));
      for (const { access } of writesIn(untested)) for (const one of access.changes.slice(0, 1)) written.add(one);
      // For SQL, only the target table counts as used, because `reads` also lists the tables linked by foreign keys.
      const names = untested.flatMap(({ access, server }) =>
        server === 'Redis' ? access.reads : access.target.split(' ', 1),
      );
      for (const used of names.filter((one) => written.has(one))) this.#seen.add(`background work on ${used}`);
    }
  }
}
