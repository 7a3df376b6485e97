/** The report of `bench simulate`: the story in which a lock broke. */
import {
  exitCodes,
  isBreak,
  type Scene,
  type SceneTone,
  type Simulation,
  type Story,
  type StoryEvent,
} from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { formatCount } from '../../base/units.js';
import { outcomeOf, type Block, type Page } from '../shared/page.js';
import { storyText } from '../shared/story-text.js';
import { plural } from '../shared/text.js';

const maxTold = 10;
const cronNote =
  'Note: a short job that several servers start at the same time, such as a cron job, can run twice, because their clocks differ. To prevent this, do not release the lock after the job, but let it expire.';

const failedJobNote =
  'Note: after a job that fails, the lock is not released, so nobody gets it until its TTL ends. Release it in a finally block.';

const refusedNote = (strategy: string, writes: number): string =>
  `${strategy}: the storage refused ${writes === 1 ? 'a late write' : `${formatCount(writes)} late writes`}, so the data was protected. ${plural(writes, 'Its fencing token was', 'Their fencing tokens were')} too old. No lock can prevent late writes.`;

/**
 * Returns the events that explain the end of the story: everything that went wrong, what happened at last, and how the
 * clients got the lock that were working then.
 */
function shortStory({ events }: Story): readonly StoryEvent[] {
  // A refused attempt matters only directly before a grant.
  const isNews = ({ kind, text }: StoryEvent, at: number): boolean =>
    kind !== 'command' || !/→ (nil|0)$/.test(text) || / gets the lock/.test(events[at + 1]?.text ?? '');
  const last = events.filter(isNews).slice(-maxTold);
  const told = new Set([...last, ...grantsBefore(events, last[0]!)]);
  const troubleTimes = new Set(events.filter(({ kind }) => kind === 'trouble').map(({ atMs }) => atMs));
  // A trouble begins with the command that has the same time.
  return events.filter((event) => told.has(event) || (event.kind !== 'client' && troubleTimes.has(event.atMs)));
}

function grantsBefore(events: readonly StoryEvent[], first: StoryEvent): Iterable<StoryEvent> {
  const working = new Map<string, StoryEvent>();
  for (const event of events.slice(0, events.indexOf(first))) {
    const [, client = '', what] = /^(\w+) (gets the lock|has finished)/.exec(event.text) ?? [];
    if (what === 'gets the lock') working.set(client, event);
    else working.delete(client);
  }
  return working.values();
}

/** Returns what happened from the grant of the late client until the storage refused its write. */
function refusalStory({ events }: Story): readonly StoryEvent[] {
  const end = events.findIndex(({ kind }) => kind === 'refusal') + 1;
  // The process of the late client stands still immediately after the grant.
  const start = events.findIndex(({ kind }) => kind === 'trouble') - 1;
  return events.slice(Math.max(0, start), end).filter(({ kind }) => kind !== 'command');
}

function eventText({ atMs, text, line }: StoryEvent): string {
  return `${(atMs / 1000).toFixed(3)} s  ${text}${line === null ? '' : `  (line ${line})`}`;
}

/** Returns the story as a drawing that plays. The last event is the mistake, if there is one. */
function sceneOf({ drawing, mistake }: Story, events: readonly StoryEvent[]): { readonly scene?: Scene } {
  if (drawing === undefined) return {};
  const tones: Partial<Readonly<Record<StoryEvent['kind'], SceneTone>>> = { trouble: 'trouble', refusal: 'good' };
  const steps = events.map(({ kind, atMs, text, line }, at) => ({
    atMs,
    text: line === null ? text : `${text} (line ${line})`,
    tone: mistake !== null && at === events.length - 1 ? ('bad' as const) : (tones[kind] ?? 'plain'),
  }));
  return { scene: { ...drawing, steps } };
}

/** Returns the result in a few sentences. `command`: the command that plays these stories. */
function answerOf(simulation: Simulation, command: string): readonly string[] {
  const { strategy, found, stories, runsCronJobsTwice, staysAfterFailedJob, refusedWrites = 0 } = simulation;
  const count = `${formatCount(stories)} ${plural(stories, 'story', 'stories')}`;
  const nothing = `${strategy}: no mistake was found in ${count}. This does not prove that the lock is safe.`;
  if (stories === 0) return [`${strategy}: not decided, because no story was played.`];
  if (found === null && refusedWrites > 0) return [refusedNote(strategy, refusedWrites), nothing];
  const notes = [...(staysAfterFailedJob ? [failedJobNote] : []), ...(runsCronJobsTwice ? [cronNote] : [])];
  if (found === null) return [nothing, ...notes];
  const again = `To play this story again: ${command} --story ${found.number}`;
  return isBreak(found)
    ? [`${strategy}${found.mistake === 'late-write' ? '' : ' is broken'}: ${storyText(found)}`, again]
    : [nothing, `Note: ${storyText(found)}`, again, ...notes];
}

/** Returns the result as text, for the message of a test. `words`: the lock and its options, as on the command line. */
export function simulationText(simulation: Simulation, words: string): string {
  const [first, ...rest] = answerOf(simulation, commandLine(`simulate ${words}`));
  const events = simulation.found === null ? [] : shortStory(simulation.found).map(eventText);
  return [first, ...events, ...rest].join('\n');
}

export function simulationPage(simulation: Simulation, exitCode: number, command: string): Page {
  const { strategy, found, refusal, stories, versions } = simulation;
  const block = (story: Story, events: readonly StoryEvent[], title: string): Block => {
    const facts = events.map((one) => ({ labels: [], text: eventText(one) }));
    return { kind: 'facts', isDetail: false, title, facts, ...sceneOf(story, events) };
  };
  const list = Object.entries(versions).map(([name, version]) => (name === 'redis' ? version : `${name} ${version}`));
  const isBroken = isBreak(found);
  return {
    title: 'Simulation',
    outcome: outcomeOf(exitCode, exitCode === exitCodes.ok),
    answer: answerOf(simulation, command),
    intro: [`Played in virtual time (${list.join(', ')}).`],
    blocks: [
      ...(found === null ? [] : [block(found, shortStory(found), 'What happened')]),
      ...(refusal === undefined ? [] : [block(refusal, refusalStory(refusal), 'How such a write was refused')]),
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
            outcome: isBroken ? 'failure' : stories === 0 ? 'skipped' : 'passed',
            message: isBroken ? storyText(found!) : '',
            evidence: isBroken && found !== null ? shortStory(found).map(({ text }) => text) : [],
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
