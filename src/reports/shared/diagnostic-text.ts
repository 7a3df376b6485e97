/** Lays out diagnostics, labelled lines and traces as plain text. */
import { painter } from '../../base/terminal-text.js';
import { codeFrame } from './code-frame.js';
import {
  lineGroups,
  type Diagnostic,
  type LabelledLine,
  type Lanes,
  type RecordedEvidence,
  type Trace,
} from './diagnostic-blocks.js';
import { linesOf } from './diagram.js';
import { laneLines } from './lanes.js';
import type { ReportStyle } from './page.js';
import { wrap } from './text.js';
import { stringWidth } from './width.js';

const padded = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - stringWidth(text)));
const widest = (texts: readonly string[]): number => Math.max(0, ...texts.map(stringWidth));
const labelWidthOf = (lines: readonly LabelledLine[]): number => widest(lines.map(({ label }) => label));

export const indented = (lines: readonly string[]): string[] => lines.map((line) => (line === '' ? '' : `  ${line}`));

export function labelledLines(
  lines: readonly LabelledLine[],
  width: number,
  labelWidth = labelWidthOf(lines),
): string[] {
  const layOut = ({ label, text, code }: LabelledLine, next: LabelledLine | undefined, indent: string): string[] => {
    const start = indent + (labelWidth === 0 ? '' : padded(label, labelWidth + 2));
    if (text === undefined) return [`${start}${code ?? ''}`.trimEnd()];
    const hang = stringWidth(start);
    // If several items share a label, a deeper indent tells a wrapped line from the next item.
    const isInList = label === '' || next?.label === '';
    return [
      ...wrap(text, width, start, isInList ? hang + 2 : hang),
      ...(code === undefined ? [] : [' '.repeat(hang + 2) + code]),
    ];
  };
  return lineGroups(lines).flatMap(({ heading, lines: own }) => {
    if (heading === undefined) return own.flatMap((line, at) => layOut(line, own[at + 1], ''));
    return [...wrap(heading, width, '', 4), ...own.flatMap((line, at) => layOut(line, own[at + 1], '  '))];
  });
}

/** A long file name must leave this many columns for the event beside it. */
const leastEventWidth = 44;

/** Wraps a line of evidence. Unlike `wrap`, keeps the spaces that align the columns of a diagram. */
function fitted(line: string, width: number): readonly string[] {
  if (stringWidth(line) <= width) return [line];
  const indent = line.length - line.trimStart().length;
  const end = line.lastIndexOf(' ', width);
  if (indent === 0 || end <= indent) return wrap(line, width, ' '.repeat(indent), indent + 2);
  return [line.slice(0, end).trimEnd(), ...wrap(line.slice(end), width, ' '.repeat(indent + 2))];
}

function evidenceLines({ parts }: RecordedEvidence, width: number): readonly string[] {
  return parts.flatMap(({ heading, items }, at) => [
    ...(at > 0 ? [''] : []),
    ...wrap(heading, width, '', 2),
    ...linesOf(items).flatMap((line) => fitted(line, width)),
  ]);
}

/** Returns the events of a trace, without its title. */
export function traceLines(trace: Trace | Lanes | RecordedEvidence, width: number): readonly string[] {
  if (trace.kind === 'evidence') return evidenceLines(trace, width);
  if (trace.kind === 'lanes') return laneLines(trace, width);
  const timeWidth = widest(trace.events.map(({ time }) => time));
  const besidePlace = Math.max(leastEventWidth, width - widest(trace.events.map(({ place }) => place)) - 2);
  const events = trace.events.map(({ time, text, place }) => ({
    lines: wrap(text, place === '' ? width : besidePlace, `${time.padStart(timeWidth)}  `, timeWidth + 4),
    place,
  }));
  const placeColumn = widest(events.flatMap(({ lines, place }) => (place === '' ? [] : lines))) + 2;
  return events.flatMap(({ lines, place }) =>
    lines.map((line, at) => (at === lines.length - 1 && place !== '' ? padded(line, placeColumn) + place : line)),
  );
}

export function diagnosticLines(diagnostic: Diagnostic, width: number, style: ReportStyle): readonly string[] {
  const { level, label, name, summary, place, source, explanation, trace, actions } = diagnostic;
  const paint = painter(style.colour);
  const labelWidth = labelWidthOf([...explanation, ...actions]);
  const body = place === undefined ? [] : [place];
  const code = source && style.readSource?.(source.file);
  if (source && code) body.push(...codeFrame(code, source.line, width - 2));
  body.push(...labelledLines(explanation, width - 2, labelWidth));
  if (trace !== undefined && !(style.brief && trace.isDetail)) {
    body.push('', ...wrap(trace.title, width - 2), ...indented(traceLines(trace, width - 4)));
    if (actions.length > 0) body.push('');
  }
  body.push(...labelledLines(actions, width - 2, labelWidth));
  const head = wrap(`${label} ${name}: ${summary}`, width, '', 4);
  return [...head.map((line) => paint(level === 'violation' ? 'red' : 'yellow', line)), ...indented(body)];
}
