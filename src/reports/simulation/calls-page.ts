/** Builds the report about the calls of an app: the verdict, its story in columns, and what was tried. */
import { documentPath } from '../../base/documents.js';
import { formatCount } from '../../base/units.js';
import type { LockFinding, Simulation, Story } from '../../contract/index.js';
import { laneLines } from '../shared/lanes.js';
import type { Lanes, Page } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';
import { simulationPage } from './page.js';

const mostListed = 6;

function listed(names: readonly string[]): string {
  return inWords(
    names.length > mostListed
      ? [...names.slice(0, mostListed - 1), `${names.length - mostListed + 1} more (see --format json)`]
      : names,
  );
}

function counted([played, all]: readonly [number, number], one: string, many?: string): string {
  return `${played < all ? `${formatCount(played)} of ` : ''}${formatCount(all)} ${plural(all, one, many)}`;
}

function triedText({ calls, coverage: { singles, randomStories } }: Simulation): string {
  const { names, orders, pairs, crowd, jobs = [] } = calls!;
  const all = names.length === 1 ? `${names[0]} beside itself` : `all pairs of ${names.length} calls`;
  const more = randomStories === 0 ? '' : ` and ${formatCount(randomStories)} with more`;
  return inWords([
    `${pairs[0] < pairs[1] ? `${counted(pairs, 'pair')} of calls` : all} in ${counted(orders, 'order')} with up to two switches${more}`,
    ...jobs,
    ...(crowd === 0 ? [] : [`crowds of ${crowd} calls`]),
    ...(singles[0] === 0 ? [] : [`${counted(singles, 'story', 'stories')} with a fault`]),
  ]);
}

function mistakeText({ calls = [], text, name, job }: LockFinding): string {
  return `${job === undefined ? `${inWords(calls)} ${plural(calls.length, 'is', 'are')}` : `beside ${inWords(calls)}, ${job} is`} broken: ${text} [${name}].`;
}

function noteText({ calls = [], text, name, isAccepted, job }: LockFinding): string {
  return `${isAccepted === true ? 'Accepted' : 'Note'} about ${job ?? inWords(calls)}: ${text} [${name}].`;
}

const ignoreText = ({ ignore = [] }: LockFinding): string => `ignore: ${JSON.stringify(ignore)}`;

function questionText(finding: LockFinding): string {
  const { calls = [], text, excuse } = finding;
  return `Question about ${inWords(calls)}: ${text} [${excuse}]. Is that harmless? Then add ${ignoreText(finding)} to the file. If not, it is a race.`;
}

function excusedTexts({ calls, findings }: Simulation): readonly string[] {
  const isAsked = (what: string): boolean =>
    findings.some(({ excuse, ignore }) => excuse !== undefined && ignore?.join(', ') === what.replace(/^the \w+ /, ''));
  const texts = (calls!.excused ?? []).flatMap(({ rule, what }) => (isAsked(what) ? [] : `${what} [${rule}]`));
  return texts.length === 0 ? [] : [`Differs at once, and is excused: ${listed(texts)}.`];
}

function poolNotes({ calls }: Simulation): readonly string[] {
  return (calls?.secondConnections ?? []).map(
    ({ name, place }) =>
      `Note about ${name}: it holds one connection of a pool while it waits for another${place === null ? '' : ` (${place})`}. If as many calls do that at once as the pool has connections, none gets its second one.`,
  );
}

const untestedLines = ({ calls }: Simulation): readonly string[] =>
  calls!.notTested.length === 0 ? [] : [`Not tested: ${listed(calls!.notTested)}.`];

function answerOf(simulation: Simulation, command: string): readonly string[] {
  const { strategy, findings, calls, stories } = simulation;
  const mistakes = findings.filter(({ isMistake }) => isMistake);
  const others = findings
    .filter(({ isMistake }) => !isMistake)
    .map((one) => (one.isQuestion ? questionText(one) : noteText(one)));
  const manual = `What the name in brackets means: ${documentPath('calls.md')}#findings`;
  if (mistakes.length > 0)
    return [
      ...mistakes.flatMap((one) => [
        mistakeText(one),
        `To play this story again: ${command} --story ${one.story!.text}`,
        `If it is harmless, ${one.ignore === undefined ? '' : `put ${ignoreText(one)} into the file, or `}add --accept ${one.accept}`,
      ]),
      ...others,
      ...untestedLines(simulation),
      ...excusedTexts(simulation),
      manual,
    ];
  const {
    whyUndecided,
    notCompared,
    notTested,
    orders,
    alwaysThrowing = [],
    pairsLeftOut = [],
    unfinished = [],
  } = calls!;
  const other = findings.some(({ isAccepted }) => isAccepted) ? 'other ' : '';
  const questions = findings.filter(({ isQuestion }) => isQuestion).length;
  const failing = findings.some(({ isWorkLost, isAccepted }) => isWorkLost && !isAccepted)
    ? ' without a fault, but a repeated call can report success for work that was never done (--fault error makes that a mistake)'
    : findings.some(({ name, isAccepted }) => name === 'throws' && !isAccepted)
      ? ', but a call or job fails only beside another one'
      : '';
  const missing = [...alwaysThrowing.map(({ name }) => name), ...notTested];
  const untested = missing.length === 0 ? '' : `; not tested: ${listed(missing)}`;
  const verdict =
    questions > 0
      ? `${questions} ${plural(questions, 'question')} that only you can answer${untested}.`
      : `no ${other}mistake${failing}${untested}. This does not prove that the calls are safe.`;
  const more = orders[0] < orders[1] ? ' --stories or --for plays more.' : '';
  return [
    whyUndecided !== undefined
      ? `${strategy}: not decided, because ${whyUndecided}.${stories > 1 ? ` Tried ${triedText(simulation)}, and found no ${other}mistake.` : ''}`
      : `${strategy}: ${stories === 1 ? 'played one story' : `tried ${triedText(simulation)}`}: ${verdict}${more}`,
    ...poolNotes(simulation),
    ...others,
    ...(whyUndecided === undefined ? [] : untestedLines(simulation)),
    ...(whyUndecided === undefined ? alwaysThrowing : []).map(
      ({ name, error }) => `Not tested: a call of ${name} that succeeds. It failed in every story: "${error}".`,
    ),
    ...(pairsLeftOut.length === 0
      ? []
      : [`Left out, although they use the same data: ${listed(pairsLeftOut.map((pair) => pair.join(' beside ')))}.`]),
    ...(whyUndecided !== undefined || unfinished.length === 0
      ? []
      : [`--for ended before all ${inWords(unfinished)} were tried.`]),
    ...excusedTexts(simulation),
    ...(notTested.length === 0
      ? []
      : [
          `To test a worker, put one round of it under jobs in the file. It may then change files: ${documentPath('calls.md')}#jobs`,
        ]),
    ...(notCompared.length === 0
      ? []
      : [
          `Not compared, because it differs from run to run, is ignored, or changes no later call: ${listed(notCompared)}.`,
        ]),
    ...(questions > 0 ? [manual] : []),
  ];
}

export function lanesOf({ lanes = [], events, stepsLeftOut = 0 }: Story, title: string, isDetail: boolean): Lanes {
  const files = new Set(events.flatMap(({ file }) => file ?? []));
  const [only] = files.size === 1 ? files : [];
  const remarks = [
    ...(only === undefined ? [] : [`lines of ${only}`]),
    ...(stepsLeftOut === 0 ? [] : [`without ${stepsLeftOut} ${plural(stepsLeftOut, 'step')}`]),
  ];
  return {
    kind: 'lanes',
    title: `${title}${remarks.length === 0 ? '' : ` (${remarks.join(', ')})`}`,
    isDetail,
    heads: lanes,
    lines: events.map(({ lane = 0, text, line, file, kind }) => ({
      lane,
      text,
      place: line === null ? '' : `${only === undefined ? file : ''}:${line}`,
      isTrouble: kind === 'trouble',
    })),
  };
}

const storyLines = ({ story }: LockFinding): readonly string[] => laneLines(lanesOf(story as Story, '', false), 120);

/** Returns the result as plain text, for the assertion message of a user's test. */
export function callsText(simulation: Simulation, command: string): string {
  const mistakes = simulation.findings.filter(({ isMistake }) => isMistake);
  return answerOf(simulation, command)
    .flatMap((line) => [line, ...mistakes.filter((one) => mistakeText(one) === line).flatMap(storyLines)])
    .join('\n');
}

export function callsPage(simulation: Simulation, exitCode: number, command: string): Page {
  const { findings, stories, versions, strategy, isDecided, calls } = simulation;
  const mistake = findings.find(({ isMistake }) => isMistake);
  const answer = answerOf(simulation, command);
  const page = simulationPage({ ...simulation, findings: [] }, exitCode, command);
  const line = Number(mistake?.place?.split(':').at(-1));
  const test = {
    name: 'calls',
    group: 'check',
    outcome: mistake !== undefined ? 'failure' : isDecided ? 'passed' : 'skipped',
    message: mistake === undefined && isDecided ? '' : answer[0]!,
    evidence: mistake === undefined ? [] : storyLines(mistake),
    ...(mistake?.file !== undefined && { place: { file: mistake.file, line } }),
  } as const;
  const replays = findings
    .filter(({ isMistake }) => !isMistake)
    .map(({ name, story }) => `To play the story of ${name}: ${command} --story ${story!.text}`);
  return {
    ...page,
    title: 'Calls',
    answer,
    intro: [
      `Played ${counted([stories, stories], 'story', 'stories')} with ${formatCount(calls!.requests)} requests (${Object.entries(
        versions,
      )
        .map(([name, version]) => (name === 'node' ? `node ${version}` : version))
        .join(', ')}).`,
      ...replays,
    ],
    blocks: findings.map((one) =>
      lanesOf(
        one.story as Story,
        one === mistake ? 'What happened' : `What happened: ${one.excuse ?? one.name} of ${inWords(one.calls ?? [])}`,
        !one.isMistake && one !== findings.find(({ isQuestion }) => isQuestion) && stories > 1,
      ),
    ),
    document: simulation,
    suites: [{ ...page.suites[0]!, cases: [test] }],
    csvTable: {
      columns: ['calls', 'stories', 'mistake', 'story'],
      rows: [[strategy, stories, mistake?.name ?? null, mistake?.story?.text ?? null]],
    },
  };
}
