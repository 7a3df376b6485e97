/** Evaluates the answers of a test case whose effects, rows and keys are right. */
import { failureOf } from '../record.js';
import { letterOf } from '../test-case.js';
import { either, fieldText } from './contrast.js';
import { agreeOn, differenceOf, differingPaths, isSameItem, unmatched } from './difference.js';
import type { Gap } from './ignored-differences.js';
import { cacheTest } from './experiments.js';
import { generalPath, type Item } from './items.js';
import { storedValue, unknownValue, type Outcome } from './noise.js';
import { kindOf, stepsOf, turnedDown, workOf } from './refusals.js';
import type { Suspicion } from './suspicion.js';

type Context = Pick<Gap, 'actual' | 'usual' | 'refused' | 'evidence'>;

const fieldName = ({ name }: Item, path: string): string => `${name}.${generalPath(path)}`.replace(/\.$/, '');

/** Returns the fields that say whether a cache had the value. A lasting key must show in the answer, or it is a mere claim. */
async function cacheFlags({ actual, evidence }: Context): Promise<readonly string[]> {
  const flags: string[] = [];
  for (const key of actual.items.filter((one) => one.kind === 'key' && !one.isOld && evidence.isQueried(one))) {
    const found = await cacheTest(actual, key, evidence);
    if (typeof found === 'string') continue;
    const content = [...key.fields].flatMap(([path, value]) => (path.startsWith('#') ? [] : value.replaceAll('"', '')));
    const rest = [...actual.answers[0]!.fields].filter(([path]) => !found.includes(path));
    if (rest.some(([, value]) => key.ttlMs !== undefined || content.includes(value.replaceAll('"', ''))))
      flags.push(...found);
  }
  return flags;
}

/** Returns a race if the call that must have been the second one has written, and answers as if it were the first. */
async function firstAnswerRace(context: Context, fitting: readonly Outcome[]): Promise<Suspicion | null> {
  const { actual, usual } = context;
  const { extra, missing } = differenceOf(usual[0]!.items, usual[1]!.items);
  const calls = [0, 1].map((caller) => {
    const [answer, first, second] = [actual, usual[caller]!, usual[1 - caller]!].map(
      ({ answers }) => answers[caller]!,
    ) as [Item, Item, Item];
    const [work, asSecond] = [actual, usual[1 - caller]!].map(({ run }) => workOf(run, caller, usual));
    const paths =
      work!.length === 0 ? [] : differingPaths(first, second).filter((path) => agreeOn(answer, first, path));
    const surplus = unmatched(work!, asSecond!, (a, b) => kindOf(a) === kindOf(b)).extra.flatMap(
      ({ access }) => access.changes,
    );
    // As the second one, it would do nothing, or would leave out a write that tells the two orders apart.
    const isExcluded = asSecond!.length === 0 || [...extra, ...missing].some(({ name }) => surplus.includes(name));
    return { caller, answer, second, paths, isExcluded };
  });
  const seconds = calls.filter(({ caller }) => fitting.includes(usual[1 - caller]!));
  const wrongPaths = ({ caller, paths, isExcluded }: (typeof calls)[number]): readonly string[] =>
    paths.filter((path) => isExcluded || calls[1 - caller]!.paths.includes(path));
  if (seconds.some((one) => wrongPaths(one).length === 0)) return null;
  const flags = await cacheFlags(context);
  const left = seconds.map((one) => wrongPaths(one).filter((path) => !flags.includes(path)));
  if (left.some(({ length }) => length === 0)) return null;
  const { caller, answer, second } = seconds.at(-1)!;
  const path = left.at(-1)!.find((one) => answer.fields.has(one) && second.fields.has(one)) ?? left.at(-1)![0]!;
  const [a, b] = calls.map((one) => fieldText(one.answer, one.answer.fields.has(path) ? path : (one.paths[0] ?? path)));
  const who =
    seconds.length === 2 && actual.run.calls[0]!.name === actual.run.calls[1]!.name
      ? 'the second one'
      : `${letterOf(caller)}, if it comes second,`;
  return {
    name: 'race',
    harm: 'answers',
    atOnce: a === b ? `both ${a}` : `make A ${a}, and B ${b}`,
    inTurn: `make ${who} ${fieldText(second, path)}${seconds.length === 2 ? '' : '. The other order leaves other data'}`,
    focus: [],
    ignore: [
      ...new Set(
        seconds.flatMap((one, at) => (left[at]!.length > 1 ? one.answer.name : fieldName(one.answer, left[at]![0]!))),
      ),
    ],
  };
}

/** @param fitting The sequential runs whose effects, rows and keys the test case has. */
export async function answerSuspicions(context: Context, fitting: readonly Outcome[]): Promise<readonly Suspicion[]> {
  const { actual, usual, refused, evidence } = context;
  const race = refused.length > 0 || !usual.includes(fitting[0]!) ? null : await firstAnswerRace(context, fitting);
  if (race !== null) return [race];
  const differs = (order: Outcome, caller: number): boolean =>
    actual.answers[caller] != null &&
    (order.answers[caller] == null || !isSameItem(order.answers[caller], actual.answers[caller]));
  const order =
    fitting.find((one) => [0, 1].every((caller) => refused.includes(caller) || !differs(one, caller))) ?? fitting[0]!;
  return [0, 1]
    .filter((caller) => actual.run.fault === null && differs(order, caller))
    .flatMap((caller): Suspicion | [] => {
      const [answer, right] = [actual.answers[caller]!, usual.slice(0, 2).map(({ answers }) => answers[caller]!)];
      const paths = differingPaths(answer, (order.answers[caller] ?? right[0])!);
      const isNew = (path: string): boolean => right.every((one) => !agreeOn(one, answer, path));
      // Counters, such as that of a rate limit, may count both calls in the other order.
      const isOfNoOrder = (path: string): boolean =>
        agreeOn(order.answers[1 - caller] ?? undefined, actual.answers[1 - caller] ?? undefined, path) ||
        usual.slice(0, 2).every(({ answers }) => answers.some((one, at) => !agreeOn(one!, actual.answers[at]!, path)));
      const path = paths.find((one) => isNew(one) && answer.fields.has(one)) ?? paths.find(isOfNoOrder);
      const text = fieldText(answer, path ?? paths[0] ?? '');
      const traced = { atOnce: `make ${letterOf(caller)} ${text}`, focus: [], harm: 'answers' } as const;
      const failure = failureOf(actual.run.answers[caller]!);
      if (failure !== null && usual.slice(0, 2).every(({ run }) => failureOf(run.answers[caller]!) === null))
        return {
          ...traced,
          name: 'throws',
          call: answer.name,
          ...(!answer.isThrown && { atOnce: `make ${letterOf(caller)} return ${failure}` }),
          inTurn: 'never make it fail',
        };
      // A call that only reads, and that no server has turned down, may have seen half of the other call's work.
      const isReader =
        workOf(usual[caller]!.run, caller, usual).length + turnedDown(stepsOf(actual.run, caller)).length === 0;
      if (refused.includes(caller) && !isReader)
        evidence.excuse({ rule: 'refusal', what: `${answer.name} may ${text}` });
      else if (path === undefined)
        evidence.excuse({ rule: 'other-answer', what: `the result ${fieldName(answer, paths[0] ?? '')}` });
      else {
        const expected = isNew(path) ? right : [order.answers[caller] ?? right[0]!];
        const found = {
          ...traced,
          inTurn: `make it ${either(expected.map((one) => fieldText(one, path)))}${isNew(path) ? '' : `, if ${letterOf(Number(order === usual[1] || order === usual[3]))} comes first`}`,
          ignore: [fieldName(answer, path)],
        };
        const isLost =
          answer.fields.get(path) === unknownValue && right.every(({ fields }) => fields.get(path) === storedValue);
        return isLost && refused.length === 0
          ? { ...found, name: 'race' }
          : { ...found, name: 'leftovers', rule: 'other-answer' };
      }
      return [];
    });
}
