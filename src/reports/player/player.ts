/// <reference lib="dom" />
/**
 * Replays a recorded test run as an animation in the browser, with one caption per event. Users can pause it, step
 * through the events, and drag a time slider.
 */
import type { Scene, SceneStep } from '../../contract/index.js';
import { create, createButton } from './dom.js';
import { drawScene } from './drawing.js';

/** Display time of a caption: a fixed minimum, plus some time for each letter. */
const [leastReadingMs, msPerLetter] = [900, 32];
const phoneWidth = 620;

export class ScenePlayer {
  readonly #say: HTMLElement;
  readonly #drawing: SVGSVGElement;
  readonly #time: HTMLInputElement;
  readonly #play: HTMLButtonElement;
  readonly #list: HTMLElement;
  #scene: Scene | null = null;
  /** Playback time in ms at which each caption appears. The last entry is the length of the animation. */
  #begins: readonly number[] = [0];
  #positionMs = 0;
  #isPlaying = false;
  #frameMs = 0;

  /** @param onMove Called whenever the player has drawn a frame */
  constructor(
    root: HTMLElement,
    private readonly onMove: (player: ScenePlayer) => void = () => {},
  ) {
    this.#say = create('p', '', 'say');
    this.#say.setAttribute('aria-live', 'polite');
    this.#drawing = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
    this.#drawing.setAttribute('role', 'img');
    this.#drawing.setAttribute('aria-label', 'Who held the lock, and what the servers stored, over time');
    this.#play = createButton('', () => this.#toggle());
    const back = createButton('‹', () => this.stepBy(-1), 'Previous event');
    const on = createButton('›', () => this.stepBy(1), 'Next event');
    this.#time = document.createElement('input');
    this.#time.type = 'range';
    this.#time.min = '0';
    this.#time.max = '1000';
    this.#time.setAttribute('aria-label', 'Time');
    this.#time.addEventListener('input', () => this.#moveTo((Number(this.#time.value) / 1000) * this.#lengthMs, false));
    root.addEventListener('keydown', (event) => this.#key(event));
    const controls = create('div', '', 'controls');
    controls.append(this.#play, back, on, this.#time);
    this.#list = create('ol');
    const all = create('details', '', 'all');
    all.append(create('summary', 'Show all events'), this.#list);
    root.replaceChildren(this.#say, this.#drawing, controls, all);
    window.addEventListener('resize', () => this.#draw());
    // A folded trace has no width until it is opened.
    root.closest('details')?.addEventListener('toggle', () => this.#draw());
  }

  get scene(): Scene | null {
    return this.#scene;
  }

  /** Index of the event whose caption is shown. */
  get step(): number {
    return Math.max(
      0,
      this.#begins.findLastIndex((ms, at) => ms <= this.#positionMs && at < this.#begins.length - 1),
    );
  }

  get hasEnded(): boolean {
    return this.#positionMs >= this.#lengthMs;
  }

  get isPlaying(): boolean {
    return this.#isPlaying;
  }

  get #lengthMs(): number {
    return this.#begins.at(-1)!;
  }

  /**
   * Loads an animation and plays it from the start.
   * @param step If set, pauses at the event with this index instead of playing
   */
  show(scene: Scene, step: number | null = null): void {
    this.#scene = scene;
    let ms = 0;
    this.#begins = [0, ...scene.steps.map(({ text }) => (ms += leastReadingMs + msPerLetter * text.length))];
    this.#list.replaceChildren(...scene.steps.map((one) => listItem(one)));
    if (step !== null) return this.#moveTo(this.#begins[Math.min(step, scene.steps.length)]!, false);
    // Skips to the end if the user has asked the system for reduced motion.
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return this.end();
    this.#moveTo(0, true);
  }

  end(): void {
    this.#moveTo(this.#lengthMs, false);
  }

  stepBy(steps: number): void {
    const to = this.hasEnded && steps < 0 ? this.#begins.length - 2 : this.step + steps;
    this.#moveTo(this.#begins[Math.min(Math.max(to, 0), this.#begins.length - 1)]!, false);
  }

  #toggle(): void {
    this.#moveTo(this.hasEnded ? 0 : this.#positionMs, !this.#isPlaying || this.hasEnded);
  }

  #key(event: KeyboardEvent): void {
    const steps = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    const isChoice = event.target instanceof HTMLInputElement && event.target.type === 'radio';
    if (steps === undefined || isChoice || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    this.stepBy(steps);
  }

  #moveTo(ms: number, isPlaying: boolean): void {
    this.#positionMs = Math.min(ms, this.#lengthMs);
    const wasPlaying = this.#isPlaying;
    this.#isPlaying = isPlaying && !this.hasEnded;
    this.#draw();
    if (this.#isPlaying && !wasPlaying) {
      this.#frameMs = 0;
      requestAnimationFrame((now) => this.#frame(now));
    }
  }

  #frame(nowMs: number): void {
    if (!this.#isPlaying) return;
    // Limits the step to 100 ms, so that the animation does not jump ahead after the tab was in the background.
    const passedMs = this.#frameMs === 0 ? 0 : Math.min(100, nowMs - this.#frameMs);
    this.#frameMs = nowMs;
    this.#moveTo(this.#positionMs + passedMs, true);
    requestAnimationFrame((now) => this.#frame(now));
  }

  /** Converts the playback position to the time in the recorded run, by interpolating between two events. */
  #storyMs({ steps, endMs }: Scene): number {
    if (this.hasEnded) return endMs;
    const { step } = this;
    const [from, until] = [this.#begins[step]!, this.#begins[step + 1]!];
    const begin = steps[step]?.atMs ?? 0;
    const share = (this.#positionMs - from) / (until - from);
    return begin + share * ((steps[step + 1]?.atMs ?? endMs) - begin);
  }

  #draw(): void {
    const scene = this.#scene;
    if (scene === null) return;
    const { text, tone } = scene.steps[this.step]!;
    // Sets the caption only if it has changed, because screen readers announce every update.
    if (this.#say.textContent !== text) this.#say.textContent = text;
    this.#say.className = `say ${tone}`;
    drawScene(this.#drawing, scene, this.#storyMs(scene), this.#drawing.clientWidth < phoneWidth);
    this.#time.value = String(Math.round((1000 * this.#positionMs) / this.#lengthMs));
    this.#time.setAttribute('aria-valuetext', text);
    const label = this.#isPlaying ? 'Stop' : this.hasEnded ? 'Play again' : 'Play';
    if (this.#play.textContent !== label) this.#play.textContent = label;
    for (const [at, item] of [...this.#list.children].entries())
      item.toggleAttribute('aria-current', at === this.step && !this.hasEnded);
    this.onMove(this);
  }
}

function listItem({ atMs, text, tone }: SceneStep): HTMLElement {
  const item = create('li', '', tone);
  item.append(create('time', `${(atMs / 1000).toFixed(2)} s`), text);
  return item;
}
