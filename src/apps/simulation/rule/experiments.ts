/** Finds out what a key means to the app, by calls that run after a test case. Each of these calls runs twice. */
import { contrastOf, either, fieldText } from './contrast.js';
import { agreeOn, differenceOf, differingPaths, isNumber, isSameItem, sizeOf } from './difference.js';
import type { Item } from './items.js';
import type { Outcome } from './noise.js';
import type { Evidence, Suspicion } from './suspicion.js';

/**
 * Deletes a key after a run. It is a cache if the app rebuilds it, and otherwise ends as with the key.
 * @returns For a cache, the fields in which the first answer differs. `unused` if no later call reads the key.
 */
export async function cacheTest(
  holder: Outcome,
  { name }: Item,
  evidence: Evidence,
): Promise<readonly string[] | 'unused' | 'data'> {
  const { later } = (await evidence.afterwards(holder)).run;
  const readers = later.filter(({ steps }) => steps.some(({ access }) => access.queries.includes(name)));
  const dataOf = ({ items, later: [call] }: Outcome): readonly Item[] => [
    ...items.filter((one) => one.kind !== 'key' || one.name === name),
    ...call!.effects,
  ];
  const flags: string[] = [];
  let isRebuilt = false;
  for (const call of readers) {
    const [kept, deleted] = [
      await evidence.afterwards(holder, { call }),
      await evidence.afterwards(holder, { call, deleted: name }),
    ];
    const [usual, answers] = [kept.later[0]?.answers, deleted.later[0]?.answers];
    if (usual === undefined || answers === undefined || !isSameItem(usual[1]!, answers[1]!)) return 'data';
    const hasWritten = deleted.run.later[0]!.steps.some(({ access }) => access.changes.includes(name));
    const { extra, missing } = differenceOf(dataOf(kept), dataOf(deleted));
    if ([...extra, ...missing].some(({ kind }) => kind !== 'key' || hasWritten)) return 'data';
    isRebuilt ||= hasWritten;
    flags.push(...differingPaths(usual[0], answers[0]));
  }
  return readers.length === 0 ? 'unused' : isRebuilt ? flags : 'data';
}

/** Returns a bug if later calls hang, or act as they do after none of the sequential runs. */
export async function laterSuspicion(
  testCase: Outcome,
  orders: readonly Outcome[],
  evidence: Evidence,
): Promise<Suspicion | null> {
  const usual: Outcome[] = [];
  for (const order of orders) usual.push(await evidence.afterwards(order));
  const { run, later } = await evidence.afterwards(testCase);
  if (usual.some((one) => one.run.hanging !== null)) return null;
  if (run.hanging !== null) return { name: 'deadlock', atOnce: `make a later ${run.hanging} wait forever`, focus: [] };
  const keys = differenceOf(testCase.items, orders[0]!.items).extra.flatMap((one) =>
    one.kind === 'key' ? one.source : [],
  );
  const race = { name: 'race', harm: 'data', focus: keys } as const;
  for (const [at, { answers, effects }] of later.entries()) {
    const [others, answer] = [usual.map((one) => one.later[at]!), answers[0]!];
    const differences = others.map((one) => differenceOf(effects, one.effects));
    if (differences.every((one) => sizeOf(one) > 0)) {
      const { atOnce, inTurn } = contrastOf(
        differences[0]!,
        effects,
        others.map((one) => one.effects),
      );
      return { ...race, atOnce: `make two later calls of ${answer.name} ${atOnce}`, inTurn: `make them ${inTurn}` };
    }
    const isWrong = (path: string, turn: number): boolean =>
      others.every((one) => !agreeOn(one.answers[turn], answers[turn], path));
    // A word that differs only in the first answer may just report a cold cache.
    const path = differingPaths(answer, others[0]!.answers[0]).find(
      (one) => isWrong(one, 0) && (isWrong(one, 1) || isNumber(answer.fields.get(one))),
    );
    if (path === undefined) continue;
    const right = either(others.map((one) => fieldText(one.answers[0]!, path)));
    return { ...race, atOnce: `make a later ${answer.name} ${fieldText(answer, path)}`, inTurn: `make it ${right}` };
  }
  return null;
}
