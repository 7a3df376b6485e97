/// <reference lib="dom" />
/** Browser code of the interactive page about Redlock's safety. It has five guided rounds, followed by free play. */
import { choiceKey, type DebateChoice, type DebateStories, type DebateStory } from './choices.js';
import { create, createButton } from '../../src/reports/player/dom.js';
import { ScenePlayer } from '../../src/reports/player/player.js';

type Lever = 'lock' | 'worker' | 'server' | 'bank';
type State = Readonly<Record<Lever, string>>;

interface LeverTexts {
  readonly title: string;
  readonly options: Readonly<Record<string, string>>;
  /** Shown next to a disabled radio button, to explain why it is not available. */
  readonly missing?: string;
}

const levers: Readonly<Record<Lever, LeverTexts>> = {
  lock: {
    title: 'The lock',
    options: { redlock: 'on five servers (Redlock)', single: 'on one server', failover: 'on a server with a replica' },
  },
  worker: {
    title: 'Worker A',
    options: {
      none: 'works normally',
      'before-charge': 'stalls before it charges',
      'before-answer': 'stalls while the servers reply',
    },
  },
  server: {
    title: 'One server',
    options: {
      none: 'works normally',
      clock: 'has a clock that jumps',
      restart: 'fails, and comes back empty immediately',
      away: 'fails, and comes back empty a second later',
      replica: 'fails, and its replica takes over',
    },
    missing: 'it has no replica',
  },
  bank: {
    title: 'The bank',
    options: { all: 'accepts every charge', tokens: 'rejects older fencing tokens' },
    missing: 'a replica could lose the token counter',
  },
};

interface Round {
  readonly task: string;
  readonly lever: Lever;
  /** The two choices in this round. The first is preselected, and the user is asked to try the second. */
  readonly options: readonly [string, string];
  readonly state: Partial<State>;
}

const rounds: readonly Round[] = [
  {
    task: 'Can you make the customer pay twice? Every program stalls for a moment sometimes, for example during garbage collection. Let this happen to worker A at a bad time.',
    lever: 'worker',
    options: ['none', 'before-charge'],
    state: {},
  },
  {
    task: 'Now save the customer. Each acquire can return a fencing token, a number that is higher than the last one. The bank can remember the highest token that it has seen.',
    lever: 'bank',
    options: ['all', 'tokens'],
    state: { worker: 'before-charge' },
  },
  {
    task: 'The bank accepts everything again. What happens if worker A stalls a little earlier, while it waits for the servers to reply?',
    lever: 'worker',
    options: ['before-charge', 'before-answer'],
    state: {},
  },
  {
    task: 'Both workers are fine now. But worker A can reach only three of the five servers, which is just enough. What happens if one of the three forgets the lock?',
    lever: 'server',
    options: ['none', 'restart'],
    state: {},
  },
  {
    task: 'Servers do fail. Find a safe way to bring this one back.',
    lever: 'server',
    options: ['restart', 'away'],
    state: {},
  },
];

const first: State = { lock: 'redlock', worker: 'none', server: 'none', bank: 'all' };
const stories = JSON.parse(find('#stories').textContent) as DebateStories;
const stage = new ScenePlayer(find('#stage'), showMoment);
const bill = find('#bill');
const end = find('#end');

/** The user's selection. It can include options that the selected lock does not support. */
let wanted = first;
/** Index of the current guided round. `rounds.length` means free play. */
let round = 0;

function find(selector: string): HTMLElement {
  return document.querySelector<HTMLElement>(selector)!;
}

function storyOf({ lock, worker, server, bank }: State): DebateStory | undefined {
  return stories[choiceKey({ lock, worker, server, checksTokens: bank === 'tokens' } as DebateChoice)];
}

/** Returns the user's selection, with defaults for the options that the selected lock does not support. */
function currentState(): State {
  const candidates = [wanted, { ...wanted, bank: 'all' }, { ...wanted, server: 'none' }];
  return candidates.find((one) => storyOf(one) !== undefined) ?? { ...wanted, server: 'none', bank: 'all' };
}

function choose(lever: Lever, value: string): void {
  wanted = { ...wanted, [lever]: value };
  if (lever === 'lock') drawTask();
  play(null);
  // Scrolls to the animation, because it does not fit on a phone's screen together with the radio buttons.
  find('.stage').scrollIntoView({ block: 'nearest' });
}

function leverOf(lever: Lever, values: readonly string[]): HTMLElement {
  const { title, options, missing } = levers[lever];
  const state = currentState();
  const choices = create('div');
  for (const value of values) {
    const isMissing = lever !== 'lock' && storyOf({ ...state, [lever]: value }) === undefined;
    const input = Object.assign(document.createElement('input'), { type: 'radio', name: lever, value });
    input.checked = state[lever] === value;
    input.disabled = isMissing;
    input.addEventListener('change', () => choose(lever, value));
    const label = create('label');
    label.append(input, create('span', `${options[value]}${isMissing ? ` (${missing})` : ''}`));
    choices.append(label);
  }
  const set = create('fieldset');
  set.append(create('legend', title), choices);
  return set;
}

function drawTask(): void {
  const current = rounds[round];
  const focused = (document.activeElement as HTMLInputElement | null)?.name;
  find('#task').textContent =
    current?.task ??
    'Now combine what you like. Every lock fails somewhere. The bank can save the customer, as long as the token counter is never lost.';
  find('#levers').replaceChildren(
    ...(current === undefined
      ? (Object.keys(levers) as Lever[]).map((lever) => leverOf(lever, Object.keys(levers[lever].options)))
      : [leverOf(current.lever, current.options)]),
  );
  if (focused) find(`input[name=${focused}]:checked`).focus();
  for (const [at, button] of [...find('#rounds').children].entries())
    button.setAttribute('aria-current', at === round ? 'step' : 'false');
}

function begin(next: number): void {
  round = next;
  const current = rounds[round];
  if (current !== undefined) wanted = { ...first, ...current.state, [current.lever]: current.options[0] };
  drawTask();
  play(round === 0 ? null : Infinity);
}

/**
 * Shows the animation for the selected options.
 * @param step Index of the event to pause at. Null plays from the start
 */
function play(step: number | null): void {
  stage.show(storyOf(currentState())!.scene, step);
  remember();
}

/** Stores the selected options and the position of the animation in the URL, so that users can share a link. */
function remember(): void {
  const place = new URLSearchParams({ round: String(round + 1), ...currentState() });
  if (!stage.isPlaying && !stage.hasEnded) place.set('at', String(stage.step + 1));
  history.replaceState(null, '', `#${place}`);
}

function showMoment(player: ScenePlayer): void {
  const story = storyOf(currentState())!;
  const { marks, endMs, steps } = story.scene;
  const untilMs = player.hasEnded ? endMs : steps[player.step]!.atMs;
  const charges = marks.filter(({ text, atMs }) => text.startsWith('$') && atMs <= untilMs);
  const paid = charges.reduce((sum, { text }) => sum + Number(text.slice(1)), 0);
  bill.className = paid === 0 ? '' : charges.length > 1 ? 'bad' : 'good';
  find('#bill b').textContent = `$${paid}`;
  end.classList.toggle('on', player.hasEnded);
  end.inert = !player.hasEnded;
  if (player.hasEnded) showEnd(story);
  if (!player.isPlaying) remember();
}

function showEnd(story: DebateStory): void {
  const key = JSON.stringify([round, currentState()]);
  // Skips the update if the result is unchanged, so that screen readers do not announce it again.
  if (end.dataset['key'] === key) return;
  end.dataset['key'] = key;
  const result = `The customer pays ${story.paid > 20 ? 'twice' : 'once'}.`;
  const current = rounds[round];
  if (current !== undefined && wanted[current.lever] === current.options[0]) {
    const [, next] = current.options;
    const { title, options } = levers[current.lever];
    const label = `${title} ${options[next]}`;
    end.replaceChildren(
      create('h2', result),
      create('p', 'Now change one thing:'),
      createButton(label, () => find(`input[value=${next}]`).click()),
    );
    return;
  }
  end.replaceChildren(create('h2', `${result} ${story.verdict.title}.`), ...verdictOf(story));
  if (current === undefined) return;
  const label = round + 1 < rounds.length ? `Next: round ${round + 2}` : 'Now try everything';
  end.append(
    createButton(label, () => {
      begin(round + 1);
      find('#rounds').scrollIntoView();
      find('#levers input:checked').focus({ preventScroll: true });
    }),
  );
}

function verdictOf({ verdict: { reason, source, command } }: DebateStory): readonly HTMLElement[] {
  const text = create('p', `${reason} `);
  if (source !== null)
    text.append(Object.assign(document.createElement('a'), { href: source.url, textContent: source.name }));
  const repeat = create('p', 'See it on real servers, in a terminal: ');
  // Wraps each word in a span, so that a line never breaks inside an option such as --fault.
  const code = create('code');
  for (const word of `npx lockbench ${command}`.split(' ')) code.append(create('span', word, 'option'), ' ');
  repeat.append(code);
  return [text, repeat];
}

/** Restores the round and the options from the URL. Starts the first round if the URL names none. */
function open(): void {
  const asked = new URLSearchParams(location.hash.slice(1));
  const named = { ...first, ...Object.fromEntries([...asked].filter(([name]) => name in levers)) };
  const number = Number(asked.get('round'));
  if (!(number >= 1 && number <= rounds.length + 1) || storyOf(named) === undefined) return begin(0);
  round = number - 1;
  wanted = named;
  drawTask();
  play(asked.has('at') ? Number(asked.get('at')) - 1 : Infinity);
}

for (const at of [...rounds, null].keys())
  find('#rounds').append(createButton(at < rounds.length ? `Round ${at + 1}` : 'Free play', () => begin(at)));
window.addEventListener('hashchange', open);
open();
