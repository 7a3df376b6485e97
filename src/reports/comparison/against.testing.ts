/** Builds the result of `compare --against` from written counts, with the rules of a real comparison. */
import type { Growth } from '../../contract/growth.js';
import { costNames, isStallCost, type Costs } from '../../contract/index.js';
import { type AgainstDocument, type ExactPart, type Version } from '../../measure/compare/against-document.js';
import { isRequiredAndOpen, ofKind } from '../../measure/compare/checks/checks.js';
import { lockComparison, type LockCheck } from '../../measure/compare/checks/of-lock.js';
import { costChanges } from '../../measure/compare/cost-changes.js';
import { newGrowths } from '../../measure/compare/growth-changes.js';
import { againstCases } from './against-exports.js';
import { lockReportOf, rowsOf as rowsOfKinds } from './lock-changes.js';
import { linesOf } from '../shared/lines.testing.js';
import type { Page } from '../shared/page.js';
import type { Diagnostic, LabelledLine } from '../shared/diagnostic-blocks.js';

export type Counted = Version & { readonly growth: Growth };

export function version(
  values: Costs['values'] = {},
  growth: Partial<Growth> = {},
  more: Partial<Costs> = {},
): Counted {
  const zeros = Object.fromEntries(costNames.filter((name) => !isStallCost(name)).map((name) => [name, [0]]));
  const costs = {
    values: { ...zeros, ...values },
    whyMissing: null,
    commands: [],
    retry: null,
    waiterCommands: null,
    leaks: [],
    ...more,
  };
  return { costs, growth: { figures: [], missing: {}, ...growth }, mistakes: [], coverage: null, isDecided: true };
}

export function compared(baseline: Counted, candidate: Counted, accept = ''): AgainstDocument {
  const accepted = accept.split(',');
  const exact = {
    baseline,
    candidate,
    costs: costChanges(baseline.costs, candidate.costs, accepted),
    newGrowths: newGrowths(baseline.growth, candidate.growth, accepted),
    newMistakes: [],
    oldMistakes: [],
    newNotes: [],
    thresholds: [],
  };
  const evaluated = { exact, accepted, realTime: [], inconclusiveFails: false, isIdentical: false };
  return {
    ...evaluated,
    schemaVersion: 1,
    kind: 'against',
    strategy: 'lock',
    startedAt: '',
    folder: null,
    partial: false,
    exitCode: lockComparison(evaluated).exitCode,
    revision: { name: 'main', commit: 'a' },
    workTree: { commit: 'b', hasChanges: false },
    testedOn: null,
    whyNoBaseline: null,
    packages: [],
  };
}

/** Replaces parts of a comparison, and decides its exit code again. */
export function changed(
  more: Partial<AgainstDocument>,
  exact: Partial<ExactPart> = {},
  base = compared(version(), version()),
): AgainstDocument {
  const document = { ...base, ...more, exact: { ...base.exact, ...exact } };
  return { ...document, exitCode: lockComparison(document).exitCode };
}

/** Returns the head and the rows of the table. */
export const rowsOf = ({ blocks }: Page): string[] => blocks.filter(({ kind }) => kind === 'table').flatMap(linesOf);

/** Returns the result of each group of the table, by its heading. */
export function resultsOf({ blocks }: Page): Record<string, string | undefined> {
  const rows = blocks.flatMap((block) => (block.kind === 'table' ? block.rows : []));
  return Object.fromEntries(rows.map(({ heading = '', headingResult }) => [heading, headingResult?.text]));
}

/** Returns the lines below the regressed rows. */
export const excessesOf = ({ blocks }: Page): string[] =>
  blocks.flatMap((block) => (block.kind === 'table' ? block.rows.flatMap(({ remark }) => remark?.trim() ?? []) : []));

export const diagnosticsOf = ({ blocks }: Page): Diagnostic[] => blocks.filter((block) => block.kind === 'diagnostic');

/** Returns the labelled lines below the table that have this label. */
export const linesLabelled = ({ blocks }: Page, wanted: string): LabelledLine[] =>
  blocks.flatMap((block) => (block.kind === 'lines' ? block.lines : [])).filter(({ label }) => label === wanted);

export const acceptOf = (page: Page): string | undefined => linesLabelled(page, 'Accept').at(0)?.code;

/** Returns the test cases that a CI system gets, without their messages. */
export const caseNamesOf = ({ suites }: Page): string[] =>
  suites[0].cases.map(({ outcome, group, name, place }) =>
    [outcome, group, name, place && `${place.file}:${place.line}`].filter(Boolean).join(' | '),
  );

export const changesOf = (document: AgainstDocument, kind: LockCheck['kind']) =>
  rowsOfKinds(lockReportOf(document), kind);

export const casesOf = (document: AgainstDocument, wanted: string) =>
  againstCases(lockReportOf(document)).filter(({ group }) => group === wanted);

/** Returns the costs that only the old version has, and without which the comparison cannot pass. */
export const lostCostsOf = (document: AgainstDocument) =>
  ofKind(lockComparison(document).checks, 'cost')
    .filter(isRequiredAndOpen)
    .map(({ change }) => change);
