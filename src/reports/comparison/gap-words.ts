/** Tells what `compare --against` has not counted or measured. */
import { growthNames } from '../../contract/growth.js';
import { exitCodes } from '../../contract/index.js';
import {
  lostCostsOf,
  lostGrowthsOf,
  type AgainstDocument,
  type Version,
  wakesSooner,
} from '../../measure/compare/against-document.js';
import { allowanceOf } from '../../measure/compare/allowance.js';
import { largeText } from '../shared/growth.js';
import { groupBy, inWords } from '../shared/text.js';

const noVirtualTime = 'the lock cannot run in virtual time';

export const whyUncounted = ({ costs }: Version): string => costs?.whyMissing ?? noVirtualTime;

/** Returns each name that a version has no figure for, with the reason. */
function gapsOf(version: Version, { exact }: AgainstDocument): readonly { name: string; why: string }[] {
  const { costs, growth } = version;
  if (costs === null) return [{ name: 'all costs', why: noVirtualTime }];
  const names = exact.costs.map(({ name }) => name).filter((name) => costs.values[name] === undefined);
  const gaps = names.map((name) => ({ name, why: costs.skipped?.[name] ?? whyUncounted(version) }));
  if (growth === undefined)
    return [...gaps, { name: 'how costs grow', why: costs.whyMissing ?? 'this result lacks it' }];
  return [
    ...gaps,
    ...growthNames.flatMap((name) => {
      const why = growth.missing[name];
      return why === undefined ? [] : { name, why };
    }),
  ];
}

function uncountedSentences(document: AgainstDocument): readonly string[] {
  const { exact, revision } = document;
  // The verdict has named the costs that only the old version has.
  const lostCosts = lostCostsOf(exact).map(({ name }) => name);
  const named = new Set<string>(lostCosts.length > 0 ? lostCosts : lostGrowthsOf(document).map(([name]) => name));
  const versions = [
    ['Not counted', exact.candidate],
    [`Not counted on ${revision.name}`, exact.baseline],
  ] as const;
  return versions.flatMap(([title, version]) => {
    const gaps = version === null ? [] : gapsOf(version, document).filter(({ name }) => !named.has(name));
    for (const { name } of gaps) named.add(name);
    return groupBy(gaps, ({ why }) => why).map(
      ([why, all]) => `${title}: ${inWords(all.map(({ name }) => name))}, because ${why}`,
    );
  });
}

function allowanceSentences({ exact, accepted, probes, realTime, exitCode }: AgainstDocument): readonly string[] {
  const allowance = allowanceOf(exact, accepted, probes);
  if (allowance === null) return [];
  if (realTime.length === 0)
    return exitCode === exitCodes.ok ? ['Real time was not measured, so more CPU time would not be seen'] : [];
  const allowed = allowance > 1 ? `. These costs allow ${Number(allowance.toPrecision(2))} times the time` : '';
  return [`Because of the accepted costs, only free keys were measured in real time${allowed}`];
}

export function gapSentences(document: AgainstDocument): readonly string[] {
  if (document.isIdentical === true) return [];
  const figures = document.exact.candidate.growth?.figures ?? [];
  const cutOff = figures.filter(({ isAtLeast }) => isAtLeast).map((one) => `${one.name} (${largeText(one)})`);
  return [
    ...uncountedSentences(document),
    ...(cutOff.length === 0 ? [] : [`Counted only up to a limit: ${inWords(cutOff)}`]),
    ...allowanceSentences(document),
    ...(wakesSooner(document)
      ? ['Contended keys were not measured, because sleeping waiters make a lock look fast there']
      : []),
  ];
}
