/**
 * Prints the progress of a run. In a terminal, it updates a single line. In a log file, it adds a new line every few
 * seconds.
 */
import type { Observer, Tick } from '../base/observer.js';
import { sanitizeForTerminal, painter, printable, type TextStyle } from '../base/terminal-text.js';
import { exactly, rangeText, type TimeRange } from '../base/time-range.js';
import { formatCount, formatMs, formatRate, formatUs } from '../base/units.js';
import { countOf } from '../base/words.js';

export interface Progress extends Required<Observer> {
  header(lines: readonly string[]): void;
  /** Removes the progress line from the terminal. Can be called more than once. */
  end(): void;
}

export interface ProgressOptions {
  readonly live: boolean;
  readonly colour: boolean;
  /** True if the user set `--quiet`. Then only important messages are printed, but no progress. */
  readonly quiet: boolean;
}

const firstLineMs = 2000;
const lineEveryMs = 5000;

const streamsWithListener = new WeakSet<NodeJS.WriteStream>();
const closedStreams = new WeakSet<NodeJS.WriteStream>();

export function createProgress(stream: NodeJS.WriteStream, options: ProgressOptions): Progress {
  listenForErrors(stream);
  if (options.quiet) return quietProgress(stream);
  return options.live ? liveProgress(stream, options.colour) : lineProgress(stream);
}

export function estimateLines(time: TimeRange | null): readonly string[] {
  return time === null ? [] : [`this takes ${rangeText(time)}`];
}

function quietProgress(stream: NodeJS.WriteStream): Progress {
  return {
    header: () => {},
    phase: () => {},
    tick: () => {},
    event: () => {},
    note: (text) => writeLine(stream, printable(text)),
    end: () => {},
  };
}

function lineProgress(stream: NodeJS.WriteStream): Progress {
  const printText = (text: string): void => writeLine(stream, printable(text));
  let lastMs = 0;
  let nextMs = firstLineMs;
  return {
    header: (lines) => lines.forEach((line) => writeLine(stream, printable(line))),
    phase: printText,
    tick(state) {
      if (state.elapsedMs < lastMs) nextMs = firstLineMs;
      lastMs = state.elapsedMs;
      if (state.elapsedMs < nextMs) return;
      nextMs = state.elapsedMs + lineEveryMs;
      writeLine(stream, tickText(state));
    },
    event: printText,
    note: printText,
    end: () => {},
  };
}

function liveProgress(stream: NodeJS.WriteStream, colour: boolean): Progress {
  const paint = painter(colour);
  let draw: (() => string) | null = null;
  let isLineDrawn = false;
  let ended = false;
  const clear = (): void => {
    if (isLineDrawn) write(stream, '\r\u001b[J');
    isLineDrawn = false;
  };
  const redraw = (): void => {
    if (draw === null || ended) return;
    write(stream, `\r${draw()}\u001b[J`);
    isLineDrawn = true;
  };
  const show = (pieces: (columns: number) => readonly Piece[]): void => {
    draw = () => {
      const columns = (stream.columns || 80) - 1;
      return cut(pieces(columns), columns)
        .map(({ text, ink }) => (ink === undefined ? text : paint(ink, text)))
        .join('');
    };
    redraw();
  };
  const printText = (text: string): void => {
    clear();
    writeLine(stream, printable(text));
    redraw();
  };
  stream.on('resize', redraw);
  return {
    header(lines) {
      clear();
      lines.forEach((line, at) =>
        writeLine(stream, at === 0 ? paint('bold', printable(line)) : paint('dim', printable(line))),
      );
    },
    phase: (text) => show(() => [{ text: `${printable(text)} ...`, ink: 'dim' }]),
    tick: (state) => show((columns) => tickPieces(state, columns)),
    event: printText,
    note: printText,
    end() {
      clear();
      ended = true;
      stream.off('resize', redraw);
    },
  };
}

function writeLine(stream: NodeJS.WriteStream, text: string): void {
  write(stream, `${sanitizeForTerminal(text)}\n`);
}

function write(stream: NodeJS.WriteStream, text: string): void {
  if (closedStreams.has(stream) || stream.destroyed) return;
  try {
    stream.write(text);
  } catch {
    closedStreams.add(stream);
  }
}

/**
 * Prevents a crash if the program that reads the output ends early. The listener is never removed, because a write
 * error can still arrive after the end of the run.
 */
function listenForErrors(stream: NodeJS.WriteStream): void {
  if (streamsWithListener.has(stream)) return;
  streamsWithListener.add(stream);
  stream.on('error', () => closedStreams.add(stream));
}

interface Piece {
  readonly text: string;
  readonly ink?: TextStyle;
}

const labelLimit = 30;
const barLimit = 24;
const barLeast = 6;
/** Maximum number of machines in the progress line. The report shows all of them. */
const machineLimit = 8;

const listed = (...texts: readonly string[]): string => texts.filter((text) => text !== '').join(', ');

const percentileText = (name: string, us: number | null): string => (us === null ? '' : `${name} ${formatUs(us)}`);

function tickText(state: Tick): string {
  return `${printable(state.label)}: ${listed(timeText(state), rateText(state), findingsText(state))}${machinesText(state)}`;
}

/** Returns the speed of each machine, such as `; app-1 210/s p50 1.2ms, app-2 95/s p50 21ms`. Empty for a local run. */
function machinesText({ machines = [] }: Tick): string {
  const texts = machines
    .slice(0, machineLimit)
    .map(({ name, rateHz, p50Us }) =>
      `${printable(name)} ${formatRate(rateHz)} ${percentileText('p50', p50Us)}`.trimEnd(),
    );
  const more = machines.length > machineLimit ? [`${machines.length - machineLimit} more machines`] : [];
  return texts.length === 0 ? '' : `; ${[...texts, ...more].join(', ')}`;
}

/**
 * Returns the parts of the progress line. On a narrow terminal, the progress bar is left out and the text is shorter.
 */
function tickPieces(state: Tick, columns: number): readonly Piece[] {
  const label = printable(state.label);
  // The end of the label names the phase.
  const name =
    label.length > labelLimit ? `${label.slice(0, labelLimit / 2 - 3)}...${label.slice(-labelLimit / 2)}` : label;
  const found = findingsText(state);
  const long = ` ${timeText(state)}  ${rateText(state)}  `;
  const short = ` ${doneText(state)}  ${formatRate(state.rateHz)}  `;
  const medium = ` ${doneText(state)}  ${rateText(state)}  `;
  const { recentHz = [] } = state;
  const roomBeside = (text: string): number => columns - name.length - text.length - found.length;
  // If space is short, drops the remaining time to make room for the throughput sparkline.
  const wanted =
    recentHz.length < 2 ? [long] : [long, medium].filter((text) => text === medium || roomBeside(text) > barLimit);
  const figures = wanted.find((text) => roomBeside(text) >= 0) ?? short;
  const freeColumns = Math.min(barLimit, roomBeside(figures) - 2);
  const drawing = (): string =>
    recentHz.length < 2 ? bar(doneRatio(state), freeColumns) : curve(recentHz, freeColumns);
  return [
    { text: name, ink: 'bold' },
    ...(freeColumns < barLeast ? [] : [{ text: `  ${drawing()}`, ink: 'green' as const }]),
    { text: figures },
    state.violations || state.errors ? { text: found, ink: 'red' } : { text: found },
    { text: machinesText(state), ink: 'dim' },
  ];
}

function bar(ratio: number | null, width: number): string {
  if (ratio === null) return '';
  const full = Math.round(ratio * width);
  return `${'#'.repeat(full)}${'.'.repeat(width - full)}`;
}

/** Returns the finished share of the run, from 0 to 1. Returns null if the total length is unknown. */
function doneRatio({ elapsedMs, totalMs, doneShare, done, total }: Tick): number | null {
  if (doneShare !== undefined) return doneShare;
  const ratio = totalMs !== null ? elapsedMs / totalMs : done !== undefined && total ? done / total : NaN;
  return Number.isNaN(ratio) ? null : Math.min(1, Math.max(0, ratio));
}

/** Returns text such as `40 % overall, about 6 s left`. */
function timeText(state: Tick): string {
  return listed(doneText(state), remainingText(state));
}

function doneText(state: Tick): string {
  const { elapsedMs, done, total } = state;
  if (done !== undefined && total !== undefined) return `${formatCount(done)} of ${formatCount(total)}`;
  const ratio = doneRatio(state);
  return ratio === null ? `${seconds(elapsedMs)} so far` : `${Math.floor(100 * ratio)} % overall`;
}

/** Returns text such as `about 6 s left`. Empty if there is no reliable estimate. */
function remainingText(state: Tick): string {
  const { elapsedMs, totalMs, isRough } = state;
  const wholeMs = totalMs ?? elapsedMs / (doneRatio(state) ?? 0);
  return isRough === true || !Number.isFinite(wholeMs) ? '' : `${rangeText(exactly(wholeMs - elapsedMs))} left`;
}

/** Returns text such as `4.0s`. Whole numbers keep their decimal place, so that the rest of the line does not move. */
function seconds(ms: number): string {
  return ms < 1_000_000 ? `${(ms / 1e3).toFixed(1)}s` : formatMs(ms);
}

/** Returns the rate, the median, and the highest percentile that has enough samples. */
function rateText({ rateHz, wantedHz, p50Us = null, p90Us = null, p99Us, outageMs }: Tick): string {
  // The latencies of the last seconds would be those from before the outage.
  if (outageMs !== undefined) return `outage for ${seconds(outageMs)}`;
  const rate = `${formatRate(rateHz)}${wantedHz === undefined ? '' : ` of ${formatCount(wantedHz)}`}`;
  return listed(rate, percentileText('p50', p50Us), percentileText('p99', p99Us) || percentileText('p90', p90Us));
}

function curve(ratesHz: readonly number[], width: number): string {
  const shown = ratesHz.slice(-width);
  const topHz = Math.max(...shown);
  return shown.map((hz) => (hz === 0 ? '·' : '▁▂▃▄▅▆▇█'[Math.ceil((8 * hz) / topHz) - 1])).join('');
}

/** Returns the errors, if there are any, and the violations, if they are known. */
function findingsText({ errors = 0, violations, hasCalls }: Tick): string {
  const isChecked = violations !== null && hasCalls !== true;
  return listed(errors === 0 ? '' : countOf(errors, 'error'), isChecked ? countOf(violations, 'violation') : '');
}

/** Cuts the progress line to the width of the terminal, because a line that wraps cannot be overwritten. */
function cut(pieces: readonly Piece[], columns: number): readonly Piece[] {
  let freeColumns = Math.max(0, columns);
  return pieces.map((piece) => {
    const text = piece.text.slice(0, freeColumns);
    freeColumns -= text.length;
    return { ...piece, text };
  });
}
