/** Turns the recorded events of a test case into a trace block. */
import { countOf } from '../../base/words.js';
import type { Scene, SceneTone, TestCaseTrace, TraceEvent } from '../../contract/index.js';
import type { Lanes, Trace } from './diagnostic-blocks.js';

export const timeOf = ({ atMs }: TraceEvent): string => `${(atMs / 1000).toFixed(3)}s`;

function placeOf({ line, file }: TraceEvent): string {
  if (line === null) return '';
  return file === undefined ? `line ${line}` : `${file}:${line}`;
}

export function captionOf(event: TraceEvent): string {
  return event.line === null ? event.text : `${event.text} (${placeOf(event)})`;
}

/** Converts a test case into an animation. If the lock broke, the last event is highlighted as the failure. */
function sceneOf({ drawing, mistake, events }: TestCaseTrace): { readonly scene?: Scene } {
  if (drawing === undefined) return {};
  const tones: Partial<Readonly<Record<TraceEvent['kind'], SceneTone>>> = { trouble: 'trouble', refusal: 'good' };
  const steps = events.map((event, at) => ({
    atMs: event.atMs,
    text: captionOf(event),
    tone: mistake !== null && at === events.length - 1 ? ('bad' as const) : (tones[event.kind] ?? 'plain'),
  }));
  return { scene: { ...drawing, steps } };
}

export function traceBlock(trace: TestCaseTrace, title: string, isDetail: boolean): Trace {
  const events = trace.events.map((event) => ({ time: timeOf(event), text: event.text, place: placeOf(event) }));
  return { kind: 'trace', isDetail, title, events, ...sceneOf(trace) };
}

export function lanesOf(
  { lanes = [], events, stepsLeftOut = 0 }: TestCaseTrace,
  title: string,
  isDetail: boolean,
): Lanes {
  const files = new Set(events.flatMap(({ file }) => file ?? []));
  const [only] = files.size === 1 ? files : [];
  const remarks = [
    ...(only === undefined ? [] : [`line numbers of ${only}`]),
    ...(stepsLeftOut === 0 ? [] : [`${countOf(stepsLeftOut, 'step')} omitted`]),
  ];
  return {
    kind: 'lanes',
    title: `${title}${remarks.length === 0 ? '' : ` (${remarks.join('; ')})`}`,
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
