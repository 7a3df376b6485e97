/** Builds the report of `lockbench compare --against` for a file of calls. */
import { acceptValue } from '../../rules/limits.js';
import { formatCount } from '../../base/units.js';
import { exitCodes, type LockFinding } from '../../contract/index.js';
import {
  callCosts,
  heldMs,
  roundTripMs,
  type CallCosts,
  type CallsAgainstDocument,
  type Hold,
  type Regression,
  type SourceLine,
} from '../../measure/compare/calls/document.js';
import { acceptTarget, counterpartOf, regressionsOf } from '../../measure/compare/calls/regressions.js';
import { outcomeOf, type Page, type Table, type TestCase } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';
import { lanesOf } from '../shared/trace.js';
import { revisionRemarks, thresholdCase, thresholdText } from './against-page.js';
import { acceptSentence, changeTable, endSentence, type ChangeMark, type ChangeRow } from '../shared/changes.js';
import { callsAnswer } from '../../measure/compare/gate-answer.js';
import { gateSentence, withGateAnswer } from '../shared/gate-words.js';

const counted = (count: number, noun: string): string => `${formatCount(count)} ${plural(count, noun)}`;
const lineText = ({ file, line }: SourceLine): string => `${file}:${line}`;
const at = (place: SourceLine | null): string => (place === null ? '' : ` (${lineText(place)})`);
const perSecond = (hold: Hold): number => Number((1000 / (heldMs(hold) + roundTripMs)).toPrecision(2));

export function regressionText({ cost, call, hold, before, cause }: Regression): string {
  if (cost === 'cost.heldEffects')
    return `${call} now causes "${cause!.text}"${at(cause!.place)} ${hold.kind === 'lock' ? 'while it holds' : 'inside'} ${hold.name}`;
  if (cost === 'cost.sharedLocks')
    return `${call} now keeps out calls of ${inWords(hold.blocks)} for other ids while it holds ${hold.name}${at(hold.place)}`;
  const hasSleep = hold.sleepMs + before!.sleepMs > 0;
  const long = hasSleep
    ? `${formatCount(heldMs(hold))} ms instead of ${formatCount(heldMs(before!))}`
    : `${counted(hold.roundTrips, 'round trip')} instead of ${before!.roundTrips}`;
  const why =
    cause !== null
      ? `, because ${cause.place === null ? 'it' : lineText(cause.place)} sends "${cause.text}" ${cause.count} times`
      : hold.sleepMs > before!.sleepMs
        ? `, of which it sleeps ${formatCount(hold.sleepMs)}`
        : '';
  return `${call} holds ${hold.name} for ${long}${why}. With ${roundTripMs} ms for a round trip, one such lock allows ${perSecond(hold)} calls per second instead of ${perSecond(before!)}`;
}

function acceptValueOf(regression: Regression, calls: readonly CallCosts[]): string {
  const { name, figure } = acceptTarget(regression, calls);
  return acceptValue(name, callCosts[regression.cost], figure);
}

/** A gain is a regression from the new version to the old one. So its `hold` is old, and its `before` is new. */
function gainsOf({ baseline, candidate }: CallsAgainstDocument): readonly Regression[] {
  return regressionsOf(candidate, baseline ?? []);
}

const mistakeText = ({ calls, text, name }: LockFinding): string =>
  `${inWords(calls!)} ${plural(calls!.length, 'has', 'have')} a new mistake: ${text} [${name}]`;

/** Returns one line for all findings that do not fail the comparison. */
function notesLine({ oldMistakes, unclearMistakes, notes, revision, replay }: CallsAgainstDocument): readonly string[] {
  const groups = [
    [`As on ${revision.name}`, oldMistakes],
    ['Not known to be new', unclearMistakes],
    ['Accepted', notes.filter(({ isAccepted }) => isAccepted)],
    ['Questions', notes.filter(({ isQuestion }) => isQuestion)],
    ['Notes', notes.filter(({ isAccepted, isQuestion }) => !isAccepted && !isQuestion)],
  ] as const;
  const textOf = ({ name, excuse = name, calls, ignore }: LockFinding): string =>
    `${excuse} of ${calls!.join('+')}${ignore === undefined ? '' : ` (${ignore[0]})`}`;
  const parts = groups.flatMap(([title, all]) =>
    all.length === 0 ? [] : `${title}: ${[...new Set(all.map(textOf))].join(', ')}`,
  );
  return parts.length === 0 ? [] : [`${parts.join('. ')}. To see more: ${replay}`];
}

/** Explains exit code 4 if no regression and no threshold does. The document does not record `--inconclusive`. */
function unclearTexts({
  strategy,
  exitCode,
  unclearMistakes,
  regressions,
  thresholds,
}: CallsAgainstDocument): readonly string[] {
  if (exitCode !== exitCodes.threshold || unclearMistakes.length === 0) return [];
  if (regressions.some(({ excuse }) => excuse === null) || thresholds.some(({ ok }) => !ok)) return [];
  return [`${strategy} has a mistake that may be new or old. With --inconclusive fail, this fails the comparison`];
}

function passedTexts(document: CallsAgainstDocument): readonly string[] {
  const { strategy, revision, whyNoBaseline, partial, exitCode } = document;
  const answer = callsAnswer(document);
  const why = whyNoBaseline ?? (partial ? 'the run was interrupted' : null);
  if (exitCode !== exitCodes.ok && why === null) return [];
  if (document.isIdentical)
    return [
      `${strategy} is the same as on ${revision.name}: all files and packages are identical. So lockbench did not look for mistakes`,
    ];
  if (answer.verdict !== 'worse') return [gateSentence(answer, strategy, revision.name, why)];
  return exitCode === exitCodes.ok ? [`${strategy}: no new mistake was found, and each worse hold is allowed`] : [];
}

function answerOf(document: CallsAgainstDocument): readonly string[] {
  const { strategy, revision, regressions, baseline, candidate, whyUndecided, orders } = document;
  const failing = regressions.filter(({ excuse }) => excuse === null);
  const onlyIn = (calls: readonly CallCosts[], others: readonly CallCosts[], title: string): readonly string[] => {
    const names = calls.flatMap(({ name }) => (others.some((one) => one.name === name) ? [] : name));
    return names.length === 0 ? [] : [`${title}: ${inWords(names)}`];
  };
  return [
    ...document.newMistakes.flatMap((one) => [
      mistakeText(one),
      `To play this story again: ${document.replay} --story ${one.story!.text}`,
      `If it is harmless, add --accept ${one.accept}`,
    ]),
    ...(whyUndecided === null ? [] : [`${strategy}: not decided, because ${whyUndecided}`]),
    ...failing.map(regressionText),
    ...(failing.length === 0 ? [] : [acceptSentence(failing.map((one) => acceptValueOf(one, candidate)))]),
    ...document.thresholds.filter(({ ok }) => !ok).map(thresholdText),
    ...unclearTexts(document),
    ...passedTexts(document),
    ...regressions.flatMap((one) =>
      one.excuse === null
        ? []
        : `${one.excuse === 'repair' ? `Allowed, because a mistake of ${revision.name} is repaired` : 'Accepted'}: ${regressionText(one)}`,
    ),
    ...(baseline === null
      ? []
      : [...onlyIn(candidate, baseline, 'New calls'), ...onlyIn(baseline, candidate, 'Calls that are gone')]),
    ...(orders[0] < orders[1]
      ? [
          `The search played ${formatCount(orders[0])} of ${formatCount(orders[1])} orders. A longer --budget plays more`,
        ]
      : []),
    ...notesLine(document),
  ];
}

function holdText(hold: Hold | null | undefined): string {
  if (hold == null) return '-';
  const effects = hold.effects.reduce((sum, { count }) => sum + count, 0);
  return [
    counted(hold.roundTrips, 'round trip'),
    hold.sleepMs > 0 && `${formatCount(hold.sleepMs)} ms`,
    effects > 0 && counted(effects, 'effect'),
    hold.blocks.length > 0 && 'all ids',
  ]
    .filter(Boolean)
    .join(', ');
}

function tableOf(document: CallsAgainstDocument): Table {
  const { baseline, candidate, regressions, revision, thresholds } = document;
  const rows = candidate.flatMap((now): ChangeRow[] => {
    const old = baseline?.find(({ name }) => name === now.name);
    const pairs = now.holds.map((hold) => [hold, old && counterpartOf(hold, old, now)] as const);
    const markOf = ({ name }: Hold): ChangeMark => {
      const own = regressions.filter(({ call, hold }) => call === now.name && hold.name === name);
      if (own.some(({ excuse }) => excuse === null)) return 'worse';
      const isBetter = gainsOf(document).some(({ call, before }) => call === now.name && before?.name === name);
      return own[0]?.excuse ?? (isBetter ? 'better' : 'same');
    };
    return [
      [`${now.name}: round trips`, String(old?.roundTrips ?? '-'), String(now.roundTrips), 'same'],
      [`${now.name}: connections at once`, String(old?.connections ?? '-'), String(now.connections), 'same'],
      ...pairs.map(
        ([hold, before]) => [`${now.name} holds ${hold.name}`, holdText(before), holdText(hold), markOf(hold)] as const,
      ),
      ...(old?.holds ?? [])
        .filter((one) => pairs.every(([, before]) => before !== one))
        .map((one) => [`${now.name} holds ${one.name}`, holdText(one), '-', 'same'] as const),
    ];
  });
  return changeTable(baseline && revision.name, 'now', rows, revisionRemarks(document, thresholds));
}

function casesOf(document: CallsAgainstDocument): readonly TestCase[] {
  const { newMistakes, regressions, thresholds, candidate, whyUndecided, isIdentical, baseline } = document;
  const costCases = ({ name, failure }: CallCosts): readonly TestCase[] => {
    const own = regressions.filter(({ call }) => call === name);
    if (own.length === 0)
      return [
        {
          name,
          group: 'cost',
          outcome: failure === null && baseline?.some((one) => one.name === name) ? 'passed' : 'skipped',
          message: failure ?? '',
        },
      ];
    return own.map((one) => {
      const place = one.cause?.place ?? one.hold.place;
      return {
        name: `${one.cost}:${name}`,
        group: 'cost',
        outcome: one.excuse === null ? 'failure' : 'passed',
        message: regressionText(one),
        ...(place && { place }),
      };
    });
  };
  return [
    {
      name: 'search for mistakes',
      group: 'validity',
      outcome: whyUndecided !== null ? 'error' : isIdentical ? 'skipped' : 'passed',
      message: whyUndecided ?? '',
    },
    ...newMistakes.map((one): TestCase => ({
      name: one.accept!,
      group: 'mistake',
      outcome: 'failure',
      message: mistakeText(one),
      ...(one.file !== undefined && { place: { file: one.file, line: Number(one.place!.split(':').at(-1)) } }),
    })),
    ...unclearTexts(document).map((message): TestCase => ({
      name: 'not known to be new',
      group: 'mistake',
      outcome: 'failure',
      message,
    })),
    ...candidate.flatMap(costCases),
    ...thresholds.map(thresholdCase),
  ];
}

export const callsAgainstPage = (document: CallsAgainstDocument): Page =>
  withGateAnswer(pageOf(document), callsAnswer(document));

function pageOf(document: CallsAgainstDocument): Page {
  const { strategy, revision, exitCode, folder, startedAt, baseline, candidate } = document;
  const answer = answerOf(document).map(endSentence);
  const figures = candidate.flatMap((call) =>
    Object.entries(callCosts).map(([cost, { unit, of }]) => {
      const old = baseline?.find(({ name }) => name === call.name);
      return { call: call.name, cost, unit, before: old === undefined ? null : of(old), value: of(call) };
    }),
  );
  return {
    title: 'Comparison',
    outcome: outcomeOf(exitCode, true),
    answer,
    isForReview: true,
    intro: [
      `Costs are counted in virtual time, for one call from the state of setup. The search played ${counted(document.orders[0], 'order')}.`,
    ],
    blocks: [
      ...(candidate.length === 0 ? [] : [tableOf(document)]),
      ...document.newMistakes.map(({ story, name, calls }) =>
        lanesOf(story as Parameters<typeof lanesOf>[0], `What happened: ${name} of ${inWords(calls!)}`, false),
      ),
    ],
    repeat: null,
    environment: '',
    startedAt,
    partial: document.partial ? 'the comparison was interrupted' : null,
    folder,
    document,
    suites: [
      {
        name: `${strategy} against ${revision.name}`,
        summary: answer.join('\n'),
        durationMs: 0,
        properties: { revision: revision.name, commit: revision.commit, exitCode },
        cases: casesOf(document),
      },
    ],
    csvTable: {
      columns: ['strategy', 'revision', 'call', 'cost', 'unit', 'baseline', 'candidate'],
      rows: figures.map(({ call, cost, unit, before, value }) => [
        strategy,
        revision.commit,
        call,
        cost,
        unit,
        before,
        value,
      ]),
    },
    points: figures.map(({ call, cost, unit, value }) => ({
      name: `${strategy}: ${call}: ${cost}`,
      unit,
      value,
      extra: '',
      better: 'smaller',
    })),
  };
}
