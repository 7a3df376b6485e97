/// <reference lib="dom" />
/**
 * Draws one frame of an animated test run as SVG, in the browser. Each client, each server and the storage has a lane.
 * Time runs to the right on wide screens, and downwards on phones.
 */
import type { Scene, SceneBar, SceneMark } from '../../contract/index.js';

interface Place {
  readonly lane: number;
  readonly atMs: number;
}

const namespace = 'http://www.w3.org/2000/svg';
const thickness = { holds: 26, late: 26, pause: 26, stored: 13, asks: 4 } as const;
/** Size of each kind of lane: its height on wide screens (`wideSpace`), and its width on phones (`tallSpace`). */
const wideSpace = { client: 48, server: 25, storage: 58 } as const;
const tallSpace = { client: 62, server: 29, storage: 62 } as const;
const wide = { width: 900, before: 112, after: 24, first: 16, last: 30 } as const;
const tall = { width: 350, before: 34, after: 12, first: 44, length: 430 } as const;
/** Minimum length of a bar that gets a label, such as "has the lock". */
const labelLength = 84;
/** Radius of the circles that mark an operation on the storage, such as a payment. */
const radius = 14;

export function drawScene(svg: SVGSVGElement, scene: Scene, nowMs: number, isTall: boolean): void {
  const drawing = new Drawing(scene, nowMs, isTall);
  svg.setAttribute('viewBox', `0 0 ${drawing.width} ${drawing.height}`);
  svg.replaceChildren(...drawing.elements());
}

class Drawing {
  readonly width: number;
  readonly height: number;
  /** Position of each lane: its y on wide screens, and its x on phones. */
  readonly #lanes: readonly number[];
  readonly #end: number;

  constructor(
    private readonly scene: Scene,
    private readonly nowMs: number,
    private readonly isTall: boolean,
  ) {
    const space = isTall ? tallSpace : wideSpace;
    let next: number = isTall ? tall.before : wide.first;
    this.#lanes = scene.lanes.map(({ kind }) => {
      next += space[kind];
      return next - space[kind] / 2;
    });
    // On phones, spreads the lanes over the full width.
    const stretch = isTall ? (tall.width - tall.before) / (next - tall.before) : 1;
    if (isTall) this.#lanes = this.#lanes.map((at) => tall.before + (at - tall.before) * stretch);
    this.#end = next;
    this.width = isTall ? tall.width : wide.width;
    this.height = isTall ? tall.first + tall.length + tall.after : next + wide.last;
  }

  elements(): readonly Element[] {
    const { scene, nowMs } = this;
    const bars = scene.bars.filter(({ fromMs, untilMs }) => fromMs <= nowMs && untilMs > this.#firstMs);
    return [
      hatching(),
      ...scene.lanes.flatMap((_, lane) => this.#lane(lane)),
      ...(this.isTall ? this.#titles() : []),
      ...this.#ticks(),
      ...this.#overlaps(bars),
      ...bars.map((bar) => this.#bar(bar)),
      ...bars.flatMap((bar) => this.#label(bar)),
      ...scene.marks.filter(({ atMs }) => atMs <= nowMs).flatMap((mark) => this.#mark(mark)),
      ...(nowMs < scene.endMs
        ? [this.#line('now', { lane: -1, atMs: nowMs }, { lane: scene.lanes.length, atMs: nowMs })]
        : []),
    ];
  }

  /** The drawing begins shortly before the first event. */
  get #firstMs(): number {
    const { steps, endMs } = this.scene;
    const firstMs = steps[0]?.atMs ?? 0;
    return Math.max(0, firstMs - (endMs - firstMs) / 20);
  }

  /** Converts a time to a coordinate: x on wide screens, and y on phones. */
  #along(atMs: number): number {
    const firstMs = this.#firstMs;
    const share = (Math.min(Math.max(atMs, firstMs), this.scene.endMs) - firstMs) / (this.scene.endMs - firstMs);
    return this.isTall
      ? tall.first + share * tall.length
      : wide.before + share * (wide.width - wide.before - wide.after);
  }

  #across(lane: number): number {
    if (lane < 0) return this.isTall ? tall.before : wide.first;
    return this.#lanes[lane] ?? (this.isTall ? tall.width : this.#end);
  }

  #point({ lane, atMs }: Place): readonly [x: number, y: number] {
    const [along, across] = [this.#along(atMs), this.#across(lane)];
    return this.isTall ? [across, along] : [along, across];
  }

  #line(kind: string, from: Place, to: Place): Element {
    const [[x1, y1], [x2, y2]] = [this.#point(from), this.#point(to)];
    return element('line', { class: kind, x1, y1, x2, y2 });
  }

  #lane(lane: number): readonly Element[] {
    const { endMs, lanes } = this.scene;
    const { name, kind } = lanes[lane]!;
    const isClient = kind === 'client';
    const text = isClient || kind === 'storage' ? `name ${isClient ? `c${lane}` : ''}` : 'soft';
    // Narrow columns show only the last word of a name, such as "A" for "worker A".
    const label = this.isTall ? name.replace(/^.* /, '') : name;
    return [
      this.#line('grid', { lane, atMs: 0 }, { lane, atMs: endMs }),
      this.isTall
        ? element('text', { class: text, x: this.#across(lane), y: 30, 'text-anchor': 'middle' }, label)
        : element('text', { class: text, x: 2, y: this.#across(lane) + 4 }, label),
    ];
  }

  /** Returns the headings above the groups of columns on phones, such as "workers" and "servers". */
  #titles(): readonly Element[] {
    return (['client', 'server'] as const).flatMap((kind) => {
      const group = this.scene.lanes.flatMap(({ name, kind: other }, lane) =>
        other === kind && name.includes(' ') ? lane : [],
      );
      if (group.length < 2) return [];
      const x = (this.#across(group[0]!) + this.#across(group.at(-1)!)) / 2;
      const name = this.scene.lanes[group[0]!]!.name.replace(/ .*$/, '');
      return element('text', { class: 'tick', x, y: 12, 'text-anchor': 'middle' }, `${name}s`);
    });
  }

  #ticks(): readonly Element[] {
    const { endMs } = this.scene;
    const stepMs = [100, 200, 500, 1000, 2000, 5000, 10_000].find((ms) => endMs / ms <= 7) ?? 60_000;
    const times = Array.from({ length: Math.floor(endMs / stepMs) }, (_, at) => (at + 1) * stepMs);
    return times
      .filter((atMs) => this.#along(atMs) > this.#along(0) + 8)
      .map((atMs) => {
        const at = this.isTall
          ? { x: 0, y: this.#along(atMs) + 4 }
          : { x: this.#along(atMs), y: this.height - 6, 'text-anchor': 'middle' };
        return element('text', { class: 'tick', ...at }, `${(atMs / 1000).toFixed(1)} s`);
      });
  }

  /** Marks the times in which two clients have the lock. */
  #overlaps(bars: readonly SceneBar[]): readonly Element[] {
    const holders = bars.filter(({ kind }) => kind === 'holds');
    return holders.flatMap((one, at) =>
      holders.slice(at + 1).flatMap((other) => {
        const fromMs = Math.max(one.fromMs, other.fromMs);
        const untilMs = Math.min(one.untilMs, other.untilMs, this.nowMs);
        if (one.lane === other.lane || untilMs - fromMs < 3) return [];
        const [low, high] = [one.lane, other.lane].sort((a, b) => a - b) as [number, number];
        const [start, end] = [this.#along(fromMs), this.#along(untilMs)];
        const edge = 22;
        const [first, length] = [this.#across(low) - edge, this.#across(high) - this.#across(low) + 2 * edge];
        return this.isTall
          ? [element('rect', { class: 'both', x: first, y: start, width: length, height: end - start, rx: 6 })]
          : [element('rect', { class: 'both', x: start, y: first, width: end - start, height: length, rx: 6 })];
      }),
    );
  }

  #bar({ kind, lane, of, fromMs, untilMs }: SceneBar): Element {
    const [from, until] = [this.#along(fromMs), this.#along(Math.min(untilMs, this.nowMs))];
    const length = Math.max(untilMs > fromMs ? 2 : 0, until - from);
    const size = thickness[kind];
    const across = this.#across(lane) - size / 2;
    const place = this.isTall
      ? { x: across, y: from, width: size, height: length }
      : { x: from, y: across, width: length, height: size };
    return element('rect', { class: `${kind} c${of}`, rx: size > 4 ? 4 : 2, ...place });
  }

  /** Returns a short text inside a bar, if there is enough space. */
  #label({ kind, lane, of, fromMs, untilMs }: SceneBar): readonly Element[] {
    const text = { holds: 'holds the lock', late: 'lock expired', pause: 'stalls', asks: '', stored: '' }[kind];
    // Pauses are drawn on top of this bar, so the label must fit before the next pause.
    const pauses = this.scene.bars.filter((one) => one.kind === 'pause' && one.lane === lane && kind !== 'pause');
    const endMs = Math.min(untilMs, this.nowMs, ...pauses.map((one) => (one.untilMs > fromMs ? one.fromMs : Infinity)));
    const [from, until] = [this.#along(fromMs), this.#along(endMs)];
    if (text === '' || until - from < labelLength) return [];
    const [along, across] = [(from + until) / 2, this.#across(lane)];
    const place = this.isTall
      ? { transform: `translate(${across + 4} ${Math.round(along)}) rotate(-90)` }
      : { x: along, y: across + 4 };
    return [element('text', { class: `on ${kind} c${of}`, ...place, 'text-anchor': 'middle' }, text)];
  }

  #mark({ lane, atMs, text, tone, from }: SceneMark): readonly Element[] {
    const [x, y] = this.#point({ lane, atMs });
    if (from === undefined) {
      const isAtEnd = this.isTall ? x > tall.width / 2 : x > wide.width * 0.7;
      const side = isAtEnd ? { x: x - 10, 'text-anchor': 'end' } : { x: x + 10 };
      return [
        element('circle', { class: `dot ${tone}`, cx: x, cy: y, r: 5 }),
        element('text', { class: `beside ${tone}`, y: y + 4, ...side }, text),
      ];
    }
    return [
      this.#line(`send c${from}`, { lane: from, atMs }, { lane, atMs }),
      element('circle', { class: `mark ${tone} c${from}`, cx: x, cy: y, r: radius }),
      element('text', { class: `inside ${tone}`, x, y: y + 4, 'text-anchor': 'middle' }, text),
    ];
  }
}

function hatching(): Element {
  const pattern = element('pattern', {
    id: 'hatching',
    width: 8,
    height: 8,
    patternTransform: 'rotate(45)',
    patternUnits: 'userSpaceOnUse',
  });
  pattern.append(
    element('rect', { class: 'sleep', width: 8, height: 8 }),
    element('rect', { class: 'stripe', width: 3, height: 8 }),
  );
  return pattern;
}

function element(name: string, attributes: Readonly<Record<string, string | number>>, text = ''): Element {
  const created = document.createElementNS(namespace, name);
  for (const [key, value] of Object.entries(attributes))
    created.setAttribute(key, typeof value === 'number' ? String(Math.round(value * 10) / 10) : value);
  created.textContent = text;
  return created;
}
