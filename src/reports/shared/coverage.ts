/** Says which faults the simulation of a lock has injected, and which it has not. */
import { formatCount } from '../../base/units.js';
import { countOf, inWords } from '../../base/words.js';
import type { Coverage } from '../../contract/index.js';
import { faultKinds } from '../../verify/test-cases/faults.js';
import type { LabelledLine } from './diagnostic-blocks.js';

const topologies: Readonly<Record<string, string>> = {
  sentinel: 'failovers (benchmark with --topology replicated --fault failover)',
  'redis-cluster': 'Redis Cluster (benchmark with --topology redis-cluster)',
};
const mostNames = 4;

export function clockText(time: Coverage['time']): string {
  return time === 'virtual' ? 'on a simulated clock' : 'on the wall clock';
}

function testedText({
  steps,
  faults,
  singles,
  pairs,
  randomStories,
  played,
  time,
  contendedAcquires,
}: Coverage): string {
  if (singles[1] === 0 && steps > 0) return `${clockText(time)}: only the base cases`;
  const names = Object.keys(played).filter((name) => name in faultKinds);
  const types = faults === 1 && names.length === 1 ? `only the fault ${names[0]}` : countOf(faults, 'fault type');
  const points = countOf(steps, 'injection point');
  const parts = [
    singles[0] === singles[1]
      ? `${types} at each of ${points}`
      : `${formatCount(singles[0])} of ${countOf(singles[1], 'single-fault test case')} (${types}, ${points})`,
  ];
  if (pairs[0] > 0)
    parts.push(
      pairs[0] >= pairs[1]
        ? `all ${countOf(pairs[1], 'combination')} of two faults`
        : `${countOf(pairs[0], 'random combination')} of two faults`,
    );
  if (randomStories > 0) parts.push(countOf(randomStories, 'random test case'));
  if (contendedAcquires) parts.push(`${countOf(contendedAcquires, 'acquire')} under real contention`);
  return `${clockText(time)}: ${inWords(parts)}`;
}

function namedOrCounted(names: readonly string[], noun: string): readonly string[] {
  return names.length > mostNames ? [countOf(names.length, noun)] : names;
}

function untestedTexts({ leftOut, pairs, isRenewalUnseen, contendedAcquires }: Coverage): readonly string[] {
  // Only faults are shown by their identifiers, because no option takes the name of a base case.
  const faults = leftOut.filter((name) => name in faultKinds);
  const baseCases = leftOut.filter((name) => !(name in faultKinds || name in topologies));
  const names = [
    ...namedOrCounted(faults, 'fault type'),
    ...namedOrCounted(
      baseCases.map((name) => `the base case "${name.replaceAll('-', ' ')}"`),
      'base case',
    ),
  ];
  if (pairs[0] === 0) names.unshift('two faults at once');
  return [
    ...(isRenewalUnseen ? ['renewal, because the lease is too long to wait for on the wall clock'] : []),
    ...(contendedAcquires === 0 ? ['real contention, because its run was inconclusive twice'] : []),
    ...(names.length === 0 ? [] : [inWords(names)]),
    ...leftOut.flatMap((name) => topologies[name] ?? []),
  ];
}

/** Returns the "Tested", "Inconclusive" and "Not tested" lines. */
export function coverageLines(coverage: Coverage): LabelledLine[] {
  const lines = [{ label: 'Tested', text: testedText(coverage) }];
  if (coverage.undecided > 0)
    lines.push({
      label: 'Inconclusive',
      text: `${countOf(coverage.undecided, 'test case')} ran too long or could not be reproduced`,
    });
  return [...lines, ...untestedTexts(coverage).map((text) => ({ label: 'Not tested', text }))];
}

/** Returns the same facts as one paragraph, for a report about several locks. */
export function coverageText(coverage: Coverage, hasFinding: boolean): string {
  const untested = untestedTexts(coverage);
  const sentences = [`no ${hasFinding ? 'other ' : ''}bugs found`, `Tested ${testedText(coverage)}`];
  if (coverage.undecided > 0) sentences.push(`Inconclusive: ${countOf(coverage.undecided, 'test case')}`);
  if (untested.length > 0) sentences.push(`Not tested: ${untested.join('; ')}`);
  return sentences.join('. ');
}

/** Returns what was tested and what was inconclusive, as one line. */
export function coverageLine(coverage: Coverage): LabelledLine {
  const open = coverage.undecided > 0 ? `; ${countOf(coverage.undecided, 'test case')} inconclusive` : '';
  return { label: 'Tested', text: `${testedText(coverage)}${open}` };
}
