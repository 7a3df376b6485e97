/** Builds the report of `lockbench compare --against`: the verdict, its cause, and a table of both lock versions. */
import { commandLine } from '../../base/command-line.js';
import { formatFigure } from '../../base/units.js';
import { costKinds, type CostName, type LockFinding, type ThresholdResult } from '../../contract/index.js';
import { probeKinds } from '../../contract/probes.js';
import {
  growthRegressionsOf,
  hasNewViolation,
  isSearchUndecided,
  lostCostsOf,
  realTimeName,
  regressionsOf,
  slowerInRealTime,
  undecidedInRealTime,
  type AgainstDocument,
  type RealTimePart,
  type Version,
} from '../../measure/compare/against-document.js';
import type { CostChange } from '../../measure/compare/cost-changes.js';
import { lockFindingText, mistakeText, noteTexts, originText, untestedText } from '../shared/lock-findings.js';
import { outcomeOf, type Page, type Table, type TestCase } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { storyBlock } from '../shared/trace.js';
import { causeOf, changeText, costFigure } from './cost-words.js';
import { atChangedLine } from './diff-line.js';
import { probeCases, probeFailures, probeNotes, probeRows, probeTexts } from './probe-words.js';
import { figureText, gatedWords, mostSlowdownText } from './words.js';
import {
  firstGrowth,
  growthAcceptValue,
  growthCases,
  growthCells,
  growthChangeText,
  growthNotes,
  lostGrowthSentences,
  mendedGrowths,
} from './growth-words.js';
import { acceptValue } from '../../rules/limits.js';
import { acceptSentence, changeTable, endSentence, worstFirst, type ChangeRow } from '../shared/changes.js';
import { gapSentences, whyUncounted } from './gap-words.js';
import { lockAnswer } from '../../measure/compare/gate-answer.js';
import { gateSentence, withGateAnswer } from '../shared/gate-words.js';
import { testedOnText } from '../shared/tested-on.js';
import { coverageText } from '../shared/coverage.js';

/** Metrics that affect latency. If one of them gets worse, the report calls the lock "slower". */
const slowing: readonly CostName[] = [
  'cost.roundTrips',
  'cost.releaseRoundTrips',
  'cost.acquire',
  'cost.wait',
  'cost.handOver',
  'cost.longWaitHandoff',
  'cost.splitVote',
];
/** Regressions in these metrics are reported first, because they usually cause the other regressions. */
const roots: readonly CostName[] = ['cost.leaks', 'cost.connections'];
/** Metrics that the table shows only if they have changed. */
const minor: readonly CostName[] = ['cost.acquire', 'cost.connections'];
const shownPackages = 6;

export const againstPage = (document: AgainstDocument): Page => withGateAnswer(pageOf(document), lockAnswer(document));

function pageOf(document: AgainstDocument): Page {
  const { strategy, revision, exact, exitCode, folder } = document;
  const [verdict, ...details] = answerOf(document).map(endSentence);
  const answer = [[verdict, ...candidateWarnings(document)].join(' '), ...details];
  const { coverage } = exact.candidate;
  const jobs = document.jobsAtOnce ? [{ ...document.jobsAtOnce, name: 'jobsAtOnce' } as const] : [];
  return {
    title: 'Comparison',
    outcome: outcomeOf(exitCode, true),
    answer,
    ...(document.testedOn && document.isIdentical !== true && { gaps: [testedOnText(document.testedOn)] }),
    isForReview: true,
    intro: [
      exact.candidate.costs?.isAtRealServer === true
        ? 'Costs are counted at a real server.'
        : 'Costs are counted in virtual time, where a round trip takes 1 ms.',
      ...(document.probes === undefined ? [] : ['The probes ran at a real server.']),
      ...(coverage === null ? [] : [`${strategy}: ${coverageText(coverage, exact.candidate.mistakes.length > 0)}.`]),
    ],
    blocks: [
      tableOf(document),
      ...exact.newMistakes.flatMap(({ name, story }, at) =>
        story?.events === undefined
          ? []
          : storyBlock(story as Parameters<typeof storyBlock>[0], `What happened: ${name}`, at > 0),
      ),
    ],
    repeat: null,
    environment: '',
    startedAt: document.startedAt,
    partial: document.partial ? 'the comparison was interrupted' : null,
    folder,
    document,
    suites: [
      {
        name: `${strategy} against ${revision.name}`,
        summary: answer.join('\n'),
        durationMs: 0,
        properties: { revision: revision.name, commit: revision.commit, exitCode },
        cases: casesOf(document).map((one) => atChangedLine(one, document.changedLines)),
      },
    ],
    csvTable: {
      columns: ['strategy', 'revision', 'cost', 'unit', 'baseline', 'candidate', 'verdict'],
      rows: [...exact.costs, ...(document.probes ?? []), ...jobs].map(({ name, baseline, candidate, verdict }) => [
        strategy,
        revision.commit,
        name,
        { ...costKinds, ...probeKinds, jobsAtOnce: { unit: 'number' } }[name].unit,
        baseline,
        candidate,
        verdict,
      ]),
    },
    points: exact.costs.flatMap(({ name, candidate: value }) =>
      value === null
        ? []
        : {
            name: `${strategy}: ${name}`,
            unit: costKinds[name].unit,
            value,
            extra: costKinds[name].title,
            better: 'smaller' as const,
          },
    ),
  };
}

/** Warns of each probe that only the old version could finish, for example because the new one threw. */
function candidateWarnings({ probes = [], partial }: AgainstDocument): readonly string[] {
  const unfinished = probes.filter(({ baseline, candidate }) => baseline !== null && candidate === null && !partial);
  return unfinished.map(({ name, why }) =>
    endSentence(`Warning: only the new version could not finish the probe ${name}: ${why}`),
  );
}

function worseText(change: CostChange, document: AgainstDocument): string {
  const cause = causeOf(change, document);
  const why = cause === null ? '' : change.name === 'cost.leaks' ? ` (${cause.text})` : `, because ${cause.text}`;
  return changeText(change, document) + why;
}

function answerOf(document: AgainstDocument): readonly string[] {
  const { strategy, revision, exact, whyNoBaseline } = document;
  const than = `than on ${revision.name}`;
  const found = [
    ...exact.newMistakes.map(
      (one, at) =>
        `${at > 0 ? 'Another new mistake' : exact.baseline === null ? `${strategy} is broken` : `${strategy} has a new mistake`}: ${mistakeText(one)}`,
    ),
    ...(hasNewViolation(document)
      ? [`${strategy} is less safe ${than}: two clients held the lock at the same time in real time`]
      : []),
    ...(isSearchUndecided(document) ? [`${strategy}: ${untestedText(['faults'])}`] : []),
    ...(exact.baselineFailure === undefined
      ? []
      : [`${strategy}: not decided, because ${whyNoBaseline}`, exact.baselineFailure.hint.replace(/\.$/, '')].filter(
          Boolean,
        )),
    ...costSentences(document),
    ...probeFailures(document),
    ...slowerInRealTime(document).map(
      (part) => `${strategy} is slower ${than} in real time, ${realTimeText(part)}. ${acceptSentence([realTimeName])}`,
    ),
    ...exact.thresholds.filter(({ ok }) => !ok).map(thresholdText),
    ...(lostCostsOf(exact).length === 0
      ? lostGrowthSentences(document)
      : [
          `${strategy}: not decided, because ${inWords(lostCostsOf(exact).map(({ name }) => name))} can no longer be counted: ${whyUncounted(exact.candidate)}`,
        ]),
  ];
  const undecided = undecidedInRealTime(document).map(
    ({ keys, why, metrics }) =>
      `In real time, ${keys} keys were not decided, because ${why || `the measurements vary too much. ${strategy} could be ${mostSlowdownText(metrics)}`}`,
  );
  return [
    ...(found.length > 0 || document.isIdentical === true ? found : [passedText(document)]),
    ...(found.length > 0 ? probeTexts(document, 'lower').map((text) => `Note: ${text}`) : []),
    ...probeNotes(document),
    ...gapSentences(document),
    ...(document.isIdentical === true
      ? [
          `${strategy} is the same as on ${revision.name}: all files and packages are identical`,
          `So lockbench did not measure its speed or look for mistakes. To test the lock itself, use ${commandLine('simulate')}`,
        ]
      : []),
    ...(whyNoBaseline === null || exact.baselineFailure !== undefined || found.length === 0
      ? []
      : [`Nothing was compared, because ${whyNoBaseline}`]),
    ...exact.oldMistakes.map((one) => `As on ${revision.name}, ${mistakeText(one)}`),
    ...undecided.map((text) =>
      document.inconclusiveFails
        ? `${text}. With --inconclusive fail, this fails the comparison`
        : `${text}. This does not fail the comparison`,
    ),
    ...noteTexts({
      findings: exact.newNotes.filter(({ name }) => name !== 'leak' || exact.baseline === null),
      ttlMs: 1000,
    })
      .concat(growthNotes(document))
      .map((text) => `Note: ${text}`),
  ];
}

function costSentences(document: AgainstDocument): readonly string[] {
  const { strategy, revision, exact } = document;
  const rank = (change: CostChange): number =>
    roots.includes(change.name) ? roots.indexOf(change.name) : causeOf(change, document) === null ? 3 : 2;
  const worse = regressionsOf(exact).toSorted((a, b) => rank(a) - rank(b));
  const [first] = worse;
  const growth = firstGrowth(document);
  if (first === undefined && growth === undefined) return [];
  const accept = [
    ...worse.map(({ name, candidate }) => acceptValue(name, costKinds[name], candidate)),
    ...growthRegressionsOf(exact).map(growthAcceptValue),
  ];
  const gains = gainsOf(document);
  const ofCost = first && ([howWorse(first.name), worseText(first, document)] as const);
  const ofGrowth = growth && (['scales worse', growthChangeText(growth)] as const);
  // A cost of one job is easier to understand, but a growth beside it often tells the real harm.
  const isCostFirst = first !== undefined && roots.includes(first.name);
  const [[how, text], also] = (isCostFirst ? [ofCost, ofGrowth] : [ofGrowth, ofCost]).filter(
    (one) => one !== undefined,
  );
  return [
    `${strategy} ${how} than on ${revision.name}: ${text}`,
    ...(also === undefined ? [] : [`Also, ${also[1]}`]),
    ...(gains.length === 0 ? [] : [`This is a trade, because ${inWords(gains)}`]),
    acceptSentence(accept),
  ];
}

function howWorse(name: CostName): string {
  return slowing.includes(name) ? 'is slower' : name === 'cost.overtaking' ? 'is less fair' : 'costs more';
}

function fixedBugsOf({ exact: { baseline, candidate } }: AgainstDocument): readonly string[] {
  return baseline?.mistakes.filter((name) => candidate.isDecided && !candidate.mistakes.includes(name)) ?? [];
}

/** Returns the repaired mistakes, and the first two costs that have fallen. The table has the others. */
function gainsOf(document: AgainstDocument): readonly string[] {
  const { costs } = document.exact;
  const repaired = fixedBugsOf(document);
  const fallen = [
    ...costs.filter(({ verdict }) => verdict === 'better').map((one) => changeText(one, document)),
    ...mendedGrowths(document).map(growthChangeText),
    ...probeTexts(document, 'better'),
  ];
  return [...(repaired.length === 0 ? [] : [`${inWords(repaired)} was not found any more`]), ...fallen.slice(0, 2)];
}

/** Returns the first change that passes only because of `--accept`. */
function acceptedText(document: AgainstDocument): string | null {
  const { exact, realTime } = document;
  const cost = exact.costs.find(({ verdict }) => verdict === 'worse');
  if (cost !== undefined) return worseText(cost, document);
  const growth = exact.newGrowths?.find(({ isAccepted }) => isAccepted);
  if (growth !== undefined) return growthChangeText(growth);
  const probed = probeTexts(document, 'worse');
  if (probed.length > 0) return probed[0];
  return realTime.some(({ verdict }) => verdict === 'regression') ? 'it is slower in real time' : null;
}

/** Returns the first line if no change has failed. */
function passedText(document: AgainstDocument): string {
  const { strategy, revision, exact, whyNoBaseline, partial } = document;
  const answer = lockAnswer(document);
  const losses = [...probeTexts(document, 'lower'), ...probeTexts(document, 'higher')];
  const accepted = acceptedText(document);
  const texts: string[] = [];
  if (answer.verdict !== 'worse')
    texts.push(
      gateSentence(answer, strategy, revision.name, whyNoBaseline ?? (partial ? 'the run was interrupted' : null)),
    );
  if (losses.length > 0)
    texts.push(`${strategy} is worse than on ${revision.name}: ${inWords(losses)}. This is only a note`);
  if (accepted !== null) texts.push(`${strategy} has no new mistake. You have accepted that ${accepted}`);
  if (exact.baseline === null) texts.push('The search found no mistake in the new version');
  return texts.join('. ');
}

function realTimeText({ keys, metrics }: RealTimePart): string {
  return `with ${keys} keys: ${gatedWords(metrics, 'regression')}`;
}

export function thresholdText({ text, observed, unit, why }: ThresholdResult): string {
  return `The threshold ${text} is not met: ${observed === null ? why : `the value is ${formatFigure(observed, unit)}`}`;
}

export function thresholdCase(one: ThresholdResult): TestCase {
  return {
    name: one.text,
    group: 'threshold',
    outcome: one.ok ? 'passed' : 'failure',
    message: one.ok ? '' : thresholdText(one),
  };
}

const realTimeMarks = {
  regression: 'worse',
  improvement: 'better',
  equivalent: 'same',
  inconclusive: 'undecided',
  invalid: 'undecided',
} as const;

function costRow(change: CostChange, document: AgainstDocument): ChangeRow {
  const { name, verdict } = change;
  const { baseline, candidate } = document.exact;
  const cells = [
    costKinds[name].title,
    costFigure(name, change.baseline, baseline?.costs ?? null),
    costFigure(name, change.candidate, candidate.costs),
  ] as const;
  if (verdict !== 'worse') return [...cells, baseline === null ? 'same' : verdict];
  const origin = causeOf(change, document)?.origin;
  return [...cells, change.isAccepted ? 'accepted' : 'worse', origin ? originText(origin) : undefined];
}

function tableOf(document: AgainstDocument): Table {
  const { revision, exact, realTime } = document;
  const { baseline, candidate, newMistakes, newGrowths = [] } = exact;
  const unknown = document.isIdentical === true ? 'not tested' : 'not decided';
  const mistakesOf = (version: Version | null): string =>
    version === null ? '-' : version.mistakes.join(', ') || (version.isDecided ? 'none' : unknown);
  const realTimeRow = ({ keys, metrics, verdict }: RealTimePart): ChangeRow => {
    const rate = metrics.find(({ name }) => name === 'throughput');
    const figure = (side: 'baseline' | 'candidate'): string =>
      rate === undefined ? '-' : figureText(rate, rate[side]);
    const isAccepted = verdict === 'regression' && document.accepted.includes(realTimeName);
    const mark = isAccepted ? 'accepted' : realTimeMarks[verdict];
    return [`real time, ${keys} keys`, figure('baseline'), figure('candidate'), mark];
  };
  const markWithoutNewBugs = fixedBugsOf(document).length > 0 ? 'better' : 'same';
  const rows: readonly ChangeRow[] = [
    ...exact.costs
      .filter((one) => one.baseline !== null || one.candidate !== null)
      .filter(({ name, verdict }) => !minor.includes(name) || verdict === 'worse' || verdict === 'better')
      .map((one) => costRow(one, document)),
    ...growthRegressionsOf(exact).map((one): ChangeRow => {
      const origin = one.candidate.cause?.origin;
      return [...growthCells(one), 'worse', origin ? originText(origin) : undefined];
    }),
    ...newGrowths.filter(({ isAccepted }) => isAccepted).map((one): ChangeRow => [...growthCells(one), 'accepted']),
    ...mendedGrowths(document).map((one): ChangeRow => [...growthCells(one), 'better']),
    ...probeRows(document),
    [
      'mistakes',
      mistakesOf(baseline),
      mistakesOf(candidate),
      newMistakes.length === 0 ? markWithoutNewBugs : 'worse',
      newMistakes[0]?.place ?? 'new',
    ],
    ...realTime.map(realTimeRow),
  ];
  return changeTable(baseline && revision.name, 'now', worstFirst(rows), revisionRemarks(document, exact.thresholds));
}

export function revisionRemarks(
  { revision, workTree, packages }: Pick<AgainstDocument, 'revision' | 'workTree' | 'packages'>,
  thresholds: readonly ThresholdResult[],
): readonly string[] {
  const now = `${workTree.commit?.slice(0, 8) ?? 'no commit'}${workTree.hasChanges ? ' with uncommitted changes' : ''}`;
  const commit = revision.commit.slice(0, 8);
  // Lists updated packages before added and removed ones, because an update is more likely to explain a change.
  const isUpdated = ({ baseline, candidate }: (typeof packages)[number]): number =>
    Number(baseline !== null && candidate !== null);
  const changes = packages
    .toSorted((a, b) => isUpdated(b) - isUpdated(a))
    .map(({ name, baseline, candidate }) => `${name} ${baseline ?? 'none'} → ${candidate ?? 'none'}`);
  const more = changes.length > shownPackages ? [`${changes.length - shownPackages} more`] : [];
  return [
    ...thresholds.filter(({ ok }) => ok).map(({ text }) => `✓ ${text}`),
    revision.tip === undefined
      ? `${revision.name} is ${commit}. Now is ${now}.`
      : `${revision.name} means ${commit} here, the commit that your change is built on. The branch is at ${revision.tip.slice(0, 8)}. Now is ${now}.`,
    ...(changes.length === 0
      ? []
      : [`Packages that differ: ${inWords([...changes.slice(0, shownPackages), ...more])}.`]),
  ];
}

function casesOf(document: AgainstDocument): readonly TestCase[] {
  const { exact, realTime, revision } = document;
  const mistakeCase = (finding: LockFinding, isNew: boolean): TestCase => {
    const { name, file, place } = finding;
    const message = `${isNew ? '' : `as on ${revision.name}: `}${lockFindingText(finding)}`;
    const line = Number(place?.split(':').at(-1));
    return {
      name,
      group: 'mistake',
      outcome: isNew ? 'failure' : 'skipped',
      message,
      ...(file === undefined ? {} : { place: { file, line } }),
    };
  };
  const costCase = (change: CostChange): TestCase => {
    const { name, verdict, isAccepted, candidate } = change;
    if (verdict !== 'worse') {
      const outcome = lostCostsOf(exact).includes(change) ? 'error' : verdict === 'unknown' ? 'skipped' : 'passed';
      return {
        name,
        group: 'cost',
        outcome,
        message: `${costKinds[name].title}: ${costFigure(name, candidate, exact.candidate.costs)}`,
      };
    }
    const place = causeOf(change, document)?.origin;
    return {
      name,
      group: 'cost',
      outcome: isAccepted ? 'passed' : 'failure',
      message: worseText(change, document),
      ...(place ? { place } : {}),
    };
  };
  const realTimeCase = (part: RealTimePart): TestCase => {
    const isSlower = slowerInRealTime(document).includes(part);
    const isOpen = undecidedInRealTime(document).includes(part);
    const outcome = isSlower || (isOpen && document.inconclusiveFails) ? 'failure' : isOpen ? 'skipped' : 'passed';
    return {
      name: `${part.keys} keys`,
      group: 'real time',
      outcome,
      message: isSlower ? realTimeText(part) : part.why || part.verdict,
    };
  };
  const isLessSafe = hasNewViolation(document);
  return [
    {
      name: 'search for mistakes',
      group: 'validity',
      ...(document.isIdentical === true
        ? { outcome: 'skipped', message: `all files and packages are the same as on ${revision.name}` }
        : isSearchUndecided(document)
          ? { outcome: 'error', message: untestedText(['faults']) }
          : { outcome: 'passed', message: '' }),
    },
    ...(exact.baselineFailure === undefined
      ? []
      : [{ name: 'baseline', group: 'validity', outcome: 'error', message: document.whyNoBaseline! } as const]),
    ...exact.newMistakes.map((one) => mistakeCase(one, true)),
    ...exact.oldMistakes.map((one) => mistakeCase(one, false)),
    ...(isLessSafe
      ? [
          {
            name: 'mutual exclusion',
            group: 'real time',
            outcome: 'failure',
            message: 'two clients held the lock at the same time',
          } as const,
        ]
      : []),
    ...exact.costs.map(costCase),
    ...growthCases(document),
    ...probeCases(document),
    ...exact.thresholds.map(thresholdCase),
    ...realTime.map(realTimeCase),
  ];
}
