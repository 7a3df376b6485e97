/** Builds the report of `lockbench simulate`: the verdict, the test coverage, and an event log for each bug. */
import {
  exitCodes,
  type LockFinding,
  type Scene,
  type SceneTone,
  type Simulation,
  type Story,
  type StoryEvent,
} from '../../contract/index.js';
import { formatCount } from '../../base/units.js';
import {
  coverageText,
  eventText,
  lockFindingText,
  namesHint,
  noteTexts,
  ttlNotes,
  untestedText,
  graveNotes,
} from '../shared/lock-findings.js';
import { outcomeOf, type Block, type Page } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { backends } from '../../backends/registry.js';

const cronNote =
  'A short job that several servers start at the same time, such as a cron job, can run twice, because their clocks differ. To prevent this, do not release the lock after the job, but let it expire.';

function refusedNote(strategy: string, writes: number): string {
  const count = writes === 1 ? 'a late write' : `${formatCount(writes)} late writes`;
  return `${strategy}: the storage refused ${count}, so the data was protected. ${plural(writes, 'Its fencing token was', 'Their fencing tokens were')} too old. No lock can prevent late writes.`;
}

/** Converts a simulated test run into an animation. If the lock broke, the last event is highlighted as the failure. */
function sceneOf({ drawing, mistake, events }: Story): { readonly scene?: Scene } {
  if (drawing === undefined) return {};
  const tones: Partial<Readonly<Record<StoryEvent['kind'], SceneTone>>> = { trouble: 'trouble', refusal: 'good' };
  const steps = events.map((event, at) => ({
    atMs: event.atMs,
    text: eventText(event)
      .replace(/^\S+ s +/, '')
      .replace('  (', ' ('),
    tone: mistake !== null && at === events.length - 1 ? ('bad' as const) : (tones[event.kind] ?? 'plain'),
  }));
  return { scene: { ...drawing, steps } };
}

export function storyBlock(story: Story, title: string, isDetail: boolean): Block {
  const facts = story.events.map((one) => ({ labels: [], text: eventText(one) }));
  return { kind: 'facts', isDetail, title, facts, ...sceneOf(story) };
}

function mistakesOf({ findings }: Simulation): readonly LockFinding[] {
  return findings.filter(({ isMistake }) => isMistake);
}

function storyOf({ story }: LockFinding): Story {
  return story as Story;
}

/**
 * Summarises a simulation in a few sentences.
 * @param command The command line that repeats the simulation
 */
function answerOf(
  simulation: Simulation,
  command: string,
  hints: readonly string[] = [],
  isInterrupted = false,
): readonly string[] {
  const { strategy, stories, coverage, findings, isDecided, refusedWrites = 0 } = simulation;
  const mistakes = mistakesOf(simulation);
  if (stories === 0) return [`${strategy}: not decided, because no story was played.`];
  if (simulation.whyNoEffect !== undefined) return [`${strategy}: not decided, because ${simulation.whyNoEffect}.`];
  if (mistakes.length > 0) {
    const told = mistakes.flatMap((one, at) => [
      `${at > 0 ? 'Another mistake' : one.name === 'late-write' ? strategy : `${strategy} is broken`}: ${lockFindingText(one)} [${one.name}].`,
      `To play this story again: ${command} --story ${storyOf(one).text}`,
    ]);
    return [...told, ...ttlNotes(findings).map((text) => `Note: ${text}.`)];
  }
  const grave = graveNotes(findings);
  const isOneStory = stories === 1 && coverage.steps === 0;
  const texts = grave.flatMap((one) => [
    `${strategy}: ${lockFindingText(one)} [${one.name}].`,
    ...(one.story?.text === undefined ? [] : [`To play this story again: ${command} --story ${one.story.text}`]),
  ]);
  if (refusedWrites > 0) texts.push(refusedNote(strategy, refusedWrites));
  if (isInterrupted) texts.push(`${strategy}: not decided, because the search was interrupted.`);
  else if (!isDecided) texts.push(`${strategy}: ${untestedText(['faults'])}.`);
  else if (grave.length === 0)
    texts.push(
      `${strategy}: no mistake found${isOneStory ? ' in this story' : ''}. This does not prove that the lock is safe.`,
    );
  const notes = noteTexts({ findings: findings.filter((one) => !grave.includes(one)), ttlMs: 1000 });
  const hasCoverage = isDecided && !isInterrupted && !isOneStory;
  return [
    ...texts,
    ...notes.map((text) => `Note: ${text}.`),
    ...hints,
    ...(hasCoverage ? [`The search ${coverageText(coverage, grave.length > 0)}.`] : []),
  ];
}

/**
 * Returns the result of a simulation as plain text, for the assertion message of a user's test.
 * @param command The command line that repeats the simulation
 */
export function simulationText(simulation: Simulation, command: string): string {
  const [first, ...rest] = answerOf(simulation, command);
  const [mistake] = mistakesOf(simulation);
  return [first, ...(mistake === undefined ? [] : storyOf(mistake).events.map(eventText)), ...rest].join('\n');
}

function scorecardHint({ isDecided, stories }: Simulation, command: string | null = null): readonly string[] {
  if (command === null || !isDecided || stories <= 1) return [];
  return [`To try restarts and failovers too: ${command}`];
}

export function simulationPage(
  simulation: Simulation,
  exitCode: number,
  command: string,
  wayOut: readonly string[] = [],
  scorecardCommand?: string | null,
): Page {
  const { strategy, found, findings, stories, versions, coverage, isDecided, runsCronJobsTwice } = simulation;
  const list = Object.entries(versions).map(([name, version]) => (name in backends ? version : `${name} ${version}`));
  const mistakes = mistakesOf(simulation);
  const told = findings.filter(({ story }) => story !== undefined);
  const [first] = mistakes;
  return {
    title: 'Simulation',
    outcome: outcomeOf(exitCode, graveNotes(findings).length === 0),
    answer: [
      ...answerOf(simulation, command, scorecardHint(simulation, scorecardCommand), exitCode >= exitCodes.interrupted),
      ...(first === undefined ? [] : [namesHint(mistakes), ...wayOut]),
    ],
    intro: [
      `Played in ${coverage.time} time (${list.join(', ')}).`,
      ...(first === undefined || coverage.steps === 0 ? [] : [`${strategy}: ${coverageText(coverage, true)}.`]),
      `Lost data and wrong clocks of servers need ${coverage.time === 'real' ? '--strategy with ' : ''}--fault.`,
      ...(runsCronJobsTwice === true ? [cronNote] : []),
    ],
    blocks: [
      ...told.map((one) =>
        storyBlock(
          storyOf(one),
          one === first ? 'What happened' : `What happened: ${one.name}`,
          one !== first && stories > 1,
        ),
      ),
      ...otherStories(simulation),
    ],
    repeat: null,
    environment: '',
    startedAt: null,
    partial: null,
    folder: null,
    document: simulation,
    suites: [
      {
        name: strategy,
        summary: `${stories} stories`,
        durationMs: 0,
        properties: { ...versions, exitCode },
        cases: [
          {
            name: 'simulation',
            group: 'check',
            outcome: first !== undefined ? 'failure' : isDecided ? 'passed' : 'skipped',
            message:
              first !== undefined
                ? mistakes.map(lockFindingText).join('. ')
                : isDecided
                  ? ''
                  : (simulation.whyNoEffect ?? untestedText(['faults'])),
            evidence: first === undefined ? [] : storyOf(first).events.map(({ text }) => text),
          },
        ],
      },
    ],
    csvTable: {
      columns: ['strategy', 'stories', 'mistake', 'trouble', 'story'],
      rows: [[strategy, stories, found?.mistake ?? null, found?.trouble ?? null, found?.number ?? null]],
    },
    points: [],
  };
}

/** Returns the stories that belong to no finding. */
function otherStories({ refusal, played, findings }: Simulation): Page['blocks'] {
  if (refusal !== undefined) return [storyBlock(refusal, 'How such a write was refused', false)];
  return played && findings.every(({ story }) => story === undefined)
    ? [storyBlock(played, 'What happened', false)]
    : [];
}
