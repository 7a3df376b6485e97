/** Counts the costs of each call in virtual time, so a busy machine gets the same figures. */
import { relative } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { decoded } from '../../backends/shared/exchange-text.js';
import { shownName } from '../../base/outside-data.js';
import { generalized } from '../../base/placeholders.js';
import { shownStatement } from '../../base/sql/without-values.js';
import { Undecided } from '../simulation/gates/gate.js';
import type { AppRunner } from '../simulation/app-runner.js';
import { failureOf, hasTakenEffect, type Run, type Trip } from '../simulation/record.js';
import { effectItem, itemsOf } from '../simulation/rule/items.js';
import { placeFinder, shownStep, stepText } from '../simulation/step-lines.js';
import { callsBeforeTicks, ids } from '../simulation/test-case.js';
import { commonPattern } from '../load/commands.js';
import { heldMs, type CallCosts, type Hold, type Sent, type SourceLine } from './document.js';
import { spansIn, type Span } from './spans.js';
import { runOneAlone } from '../simulation/warm-up.js';

const longestStatement = 23;
const calm = { isOneProcess: false, switches: [], fault: null } as const;

const spansOf = (run: Run): readonly Span[] =>
  spansIn(
    run.trips,
    itemsOf(run).map(({ name }) => name),
  );
const isEffect = ({ server }: Trip): boolean => server === null;

function textOf({ step, server, commands }: Trip): string {
  if (step === null) return shownStatement(decoded(commands[0]![0]!), longestStatement);
  const text = server === 'PostgreSQL' ? shownStep(step) : effectItem(shownStep(step)).source;
  // The texts of two versions are compared, so a value that varies must not tell them apart.
  return hideSecrets(generalized(text));
}

function holdOf(run: Run, { kind, from, to }: Span, folder: string): Omit<Hold, 'name' | 'blocks'> {
  const { trips, ms } = run;
  const find = placeFinder(run);
  const placeOf = ({ step, places }: Trip): SourceLine | null => {
    const place = step === null ? places[0] : find(step);
    return place === undefined ? null : { file: relative(folder, place.file), line: place.line };
  };
  const sentIn = (some: readonly Trip[]): readonly Sent[] => {
    const all = new Map<string, Sent>();
    for (const [text, place] of some.map((one) => [textOf(one), placeOf(one)] as const)) {
      const key = JSON.stringify([text, place]);
      all.set(key, { text, place, count: (all.get(key)?.count ?? 0) + 1 });
    }
    return [...all.values()];
  };
  const inside = trips.slice(from + 1, to);
  return {
    kind,
    place: placeOf(trips[from]!),
    roundTrips: Math.max(0, (trips[to]?.depth ?? trips.at(-1)!.depth + 1) - trips[from]!.depth - 1),
    sleepMs: Math.round((trips[to]?.atMs ?? ms) - trips[from]!.atMs),
    requests: sentIn(inside.filter((one) => !isEffect(one))),
    effects: sentIn(inside.filter(isEffect)),
  };
}

/** Holds a call just before it releases a lock, and returns whether a call for the other id cannot get past that lock. */
async function blocks(appRunner: AppRunner, holder: Run, { from, to }: Span, other: Run): Promise<boolean> {
  const step = holder.steps.indexOf(holder.trips.slice(0, to).findLast((one) => one.step !== null)!.step!) + 1;
  // The second switch lets the other call sleep.
  const switches = [0, 1].map(() => ({ caller: 0, step }));
  const { steps } = await appRunner.runTestCase({ ...calm, calls: [holder.calls[0]!, other.calls[0]!], switches });
  const take = holder.trips[from]!.step!;
  const isUsual = (text: string): boolean => other.steps.some((one) => stepText(one) === text && !hasTakenEffect(one));
  return steps.some(
    (one) =>
      one.caller === 1 &&
      [...one.access.reads, ...one.access.writes].some((name) => take.access.writes.includes(name)) &&
      (one.answeredAt !== undefined ||
        (one.access.writes.length > 0 && !hasTakenEffect(one) && !isUsual(stepText(one)))),
  );
}

function connectionsOf({ trips }: Run, spans: readonly Span[]): number {
  const held = spans.filter(
    ({ from, kind }) => kind === 'transaction' || trips[from]!.step!.access.changes.length === 0,
  );
  const counts = trips.map(({ depth }, at) => {
    const used = [
      ...trips.filter((one) => one.depth === depth),
      ...held.flatMap(({ from, to }) => (from <= at && at <= to ? trips[from]! : [])),
    ];
    return new Set(used.flatMap(({ server, connection }) => (server === 'PostgreSQL' ? connection : []))).size;
  });
  return Math.max(0, ...counts);
}

/** A run with only the requests of its call, or of one of its jobs. */
type Part = Run & Pick<CallCosts, 'name' | 'failure'> & { readonly isTick: boolean };

function partsOf(run: Run): readonly Part[] {
  const partOf = (name: string, failure: string | null, unit?: string): Part => ({
    ...run,
    name,
    failure,
    isTick: unit?.includes('.tick') === true,
    trips: run.trips.filter(({ job }) => job === unit),
  });
  return [
    partOf(run.calls[0]!.name, failureOf(run.answers[0]!)),
    ...run.jobs.map(({ name, error, unit }) => partOf(name, error, unit)),
  ];
}

/** Runs each call alone, with its jobs, and then with each tick. Returns each part for both ids. */
async function runAlone(appRunner: AppRunner): Promise<readonly (readonly [Part, Part])[]> {
  const runs: (readonly [Part, Part])[] = [];
  const add = async (name: string, tick?: number): Promise<void> => {
    const alone = async (id: number, seed: number, process = 0): Promise<readonly Part[]> => {
      const testCase = { ...calm, calls: [{ name, id }], isOneProcess: true, ...(tick !== undefined && { tick }) };
      return partsOf(await runOneAlone(appRunner, testCase, { isTraced: seed === 0, seed }, process));
    };
    // A first call also opens connections and loads scripts.
    for (const process of [0, 1]) await alone(ids[0], process + 1, process);
    const [parts, others] = [await alone(ids[0], 0), await alone(ids[1], 3)];
    for (const [at, part] of parts.entries())
      if (tick === undefined || part.isTick) runs.push([part, others[at] ?? part]);
  };
  for (const name of appRunner.loaded.names) await add(name);
  for (const [tick, { kind }] of appRunner.stage.jobs.handlers.entries())
    try {
      for (const name of kind === 'queue' ? [] : callsBeforeTicks(appRunner.loaded.names)) await add(name, tick);
    } catch (error) {
      // The search names such a tick as not tested.
      if (!(error instanceof Undecided)) throw error;
    }
  return runs;
}

/** Joins the jobs of one handler. The longest hold of each lock counts. */
function joined(all: readonly CallCosts[]): CallCosts {
  const holds = all.flatMap((one) => one.holds).sort((a, b) => heldMs(a) - heldMs(b));
  return {
    ...all[0]!,
    roundTrips: Math.max(...all.map((one) => one.roundTrips)),
    connections: all[0].connections === null ? null : Math.max(...all.map((one) => one.connections ?? 0)),
    holds: [...new Map(holds.map((one) => [one.name, one])).values()],
    effects: [...new Map(all.flatMap((one) => one.effects).map((one) => [JSON.stringify(one), one])).values()],
    failure: all.some(({ failure }) => failure === null) ? null : all[0]!.failure,
  };
}

/** @param folder The working directory of this version of the app. */
export async function countCosts(appRunner: AppRunner, folder: string): Promise<readonly CallCosts[]> {
  const runs = await runAlone(appRunner);
  const rivals = runs.flatMap(([, rival]) => (appRunner.loaded.names.includes(rival.name) ? rival : []));
  const usesPostgres = runs.some(([run]) => run.trips.some(({ server }) => server === 'PostgreSQL'));
  const costs: CallCosts[] = [];
  for (const [run, withOtherId] of runs) {
    const [spans, others] = [spansOf(run), spansOf(withOtherId)];
    const holds = new Map<string, Hold>();
    for (const [at, span] of spans.entries()) {
      const otherName = others.length === spans.length ? others[at]!.name : span.name;
      const [one, other] = [span.name, otherName].map((text) => effectItem(text).source);
      const name = shownName(span.name === otherName ? span.name : commonPattern(one!, other!));
      const [hold, known] = [{ name, ...holdOf(run, span, folder), blocks: [] as string[] }, holds.get(name)];
      if (known === undefined && span.kind === 'lock' && !run.isTick)
        for (const rival of rivals)
          if (await blocks(appRunner, run, span, rival)) hold.blocks.push(rival.calls[0]!.name);
      // The longest hold counts if several have the same name.
      holds.set(
        name,
        known === undefined
          ? hold
          : {
              ...(heldMs(hold) > heldMs(known) ? hold : known),
              blocks: known.blocks,
              effects: [...known.effects, ...hold.effects],
            },
      );
    }
    const { failure } = run;
    costs.push({
      // A timer must keep its name if its line moves.
      name: run.isTick ? run.name.replace(/:\d+$/, '') : run.name,
      roundTrips: Math.max(0, ...run.trips.map(({ depth }) => depth)),
      connections: usesPostgres ? connectionsOf(run, spans) : null,
      holds: [...holds.values()],
      effects: run.trips.flatMap((trip, at) =>
        isEffect(trip)
          ? {
              text: textOf(trip),
              within: [...new Set(spans.flatMap(({ kind, from, to }) => (from < at && at < to ? kind : [])))],
            }
          : [],
      ),
      failure: failure && hideSecrets(failure),
    });
  }
  const byName = Map.groupBy(costs, ({ name }) => name);
  return [...byName].map(([name, all]) => (appRunner.loaded.names.includes(name) ? all[0]! : joined(all)));
}
