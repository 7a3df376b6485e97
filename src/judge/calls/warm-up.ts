/**
 * Runs each call alone. This shows which values differ from run to run (noise), whether the outcome depends on state
 * inside the process, and which work the call passes on to background workers.
 */
import { Undecided } from './gates/gate.js';
import { twoWays } from './pair.js';
import type { Player } from './player.js';
import { failureOf, type Run, type Step } from './record.js';
import { keyItem } from './rule/items.js';
import { onlyTexts, type Noise } from './rule/noise.js';
import { ids, type CallStory } from './story.js';
import { writesIn } from './rule/refusals.js';
import { stepText } from './step-lines.js';

const rounds = 3;

/** Holds back the jobs of a call until it has ended. If it then hangs or takes longer, it needs them. */
async function waitsForJobs(player: Player, story: CallStory, usual: Run): Promise<boolean> {
  const [{ independent }, { name }] = [player.stage.jobs, story.calls[0]!];
  independent.add(name);
  const { hanging, ms } = await player.play(story, {
    order: [0],
    units: [],
    skipped: usual.jobs.map(({ unit }) => unit),
  });
  return (hanging !== null || ms > usual.ms) && independent.delete(name);
}

/** Runs a call several times in each process, and learns which values differ from run to run. Returns the last run. */
export async function warmUp(player: Player, noise: Noise, name: string): Promise<Run> {
  const story = { calls: [{ name, id: ids[0] }], isOneProcess: true, switches: [], fault: null };
  const play = async (process: number, seed?: number): Promise<Run> => {
    const run = await player.play(story, { order: [0], ...(seed !== undefined && { seed }) }, process);
    if (run.hanging === null) return run;
    throw new Undecided(`${run.hanging} never ends, even if it runs alone`);
  };
  // The first call of each process has a seed of its own, because it may choose an id for the whole process.
  const runs: [Run, Run][] = [[await play(0, 1), await play(1, 2)]];
  if (runs[0]![1].jobs.some(({ isInCall }) => isInCall) && !(await waitsForJobs(player, story, runs[0]![1])))
    runs[0] = [await play(0, 1), await play(1, 2)];
  while (runs.length < rounds) runs.push([await play(0), await play(1)]);
  const [first, ...others] = runs.slice(1).flat();
  let unstable =
    noise.followsMemory(runs) ?? others.map((run) => noise.learn(first!, run)).find((one) => one !== null) ?? null;
  // If other random numbers lead to other rows, the same numbers must lead to them again.
  for (const [process, run] of runs[0]!.entries())
    unstable ??= noise.learn(first!, run, onlyTexts) && noise.learn(run, await play(process, process + 1));
  if (unstable != null) throw twoWays(name, unstable);
  await noise.learnSequences(first!, () => player.play(story, { order: [0], shiftsSequences: true }));
  return others.at(-1)!;
}

/** Says how the only call of a run has failed, such as `throws "no such user" (users.js:12)`. */
export function failureText({ answers: [answer] }: Run): string {
  if (answer!.thrown === undefined) return `answers ${JSON.stringify(answer!.value).slice(0, 200)}`;
  const { text, place } = answer!.thrown;
  return `throws "${text.replace(/\s+/g, ' ')}"${place === null ? '' : ` (${place})`}`;
}

/** Returns the reason if a call fails after PostgreSQL has rejected its SQL, as for a missing table (error class 42). */
export function whySqlFails(run: Run): string | null {
  const isRejected = run.steps.some(({ result }) => result?.error?.startsWith('42') === true);
  if (failureOf(run.answers[0]!) === null || !isRejected) return null;
  return `${run.calls[0]!.name} always ${failureText(run)}. Check its SQL, and the tables that setup or --sql creates`;
}

/**
 * Describes the work that is not tested: queues that calls fill, tables and keys that calls write and background
 * workers use, data that they change, and background connections to other servers.
 * @param ofTicks The steps of the timers that were tested.
 */
export async function untestedWork(
  player: Player,
  alone: ReadonlyMap<string, Run>,
  ofTicks: readonly Step[],
): Promise<readonly string[]> {
  const found = new Set(player.stage.jobs.leftOut);
  const tested = new Set(ofTicks.map(stepText));
  for (const [name, { steps, keys }] of alone) {
    const queues = keys.filter(
      ({ value, name: key }) =>
        Array.isArray(value) && value.length > 0 && !ofTicks.some(({ access }) => access.changes.includes(key)),
    );
    const isPushed = (key: string): boolean =>
      steps.some(({ access }) => access.writes.includes(key) && /[lr]push|xadd|script/.test(access.verb));
    for (const key of queues
      .filter((one) => isPushed(one.name))
      .sort((a, b) => b.name.localeCompare(a.name))
      .slice(0, 1))
      found.add(`the work that ${name} leaves in ${keyItem(key).source}`);
    const written = new Set(
      steps.flatMap(({ access, server }) => (server === 'Redis' ? access.writes : access.changes)),
    );
    if (written.size === 0) continue;
    const background = await player.watchBackground({ name, id: ids[0] }).catch((error: unknown) => {
      if (error instanceof Undecided) return [];
      throw error;
    });
    // For SQL, only the target table counts as used, because `reads` also lists the tables linked by foreign keys.
    const untested = background.filter((step) => !tested.has(stepText(step)));
    for (const { access } of writesIn(untested)) for (const one of access.changes.slice(0, 1)) written.add(one);
    const names = untested.flatMap(({ access, server }) =>
      server === 'Redis' ? access.reads : access.target.split(' ', 1),
    );
    for (const used of names.filter((one) => written.has(one))) found.add(`work in the background on ${used}`);
  }
  const { fallbacks, postgres } = player.stage.servers;
  return [
    ...found,
    ...(fallbacks.keepsNewTables ? postgres!.snapshot.newTables.map(({ name }) => `the creation of ${name}`) : []),
    ...[...player.stage.keptAway].map((one) => `work in the background that got no connection to ${one}`),
  ];
}
