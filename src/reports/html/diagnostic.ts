/** Renders diagnostics, labelled lines and traces in the HTML report. */
import {
  lineGroups,
  type Diagnostic,
  type EvidencePart,
  type LabelledLine,
  type Lanes,
  type RecordedEvidence,
  type Trace,
} from '../shared/diagnostic-blocks.js';
import { drawOperations } from './lanes.js';
import { html, nothing, prose, type Markup } from './markup.js';
import { foldable } from './sections.js';

export function labelledList(all: readonly LabelledLine[]): Markup {
  const itemOf = ({ label, text = '', code }: LabelledLine): Markup =>
    html`<dt>${label}</dt>
      <dd>${prose(text)} ${code === undefined ? nothing : html`<code class="command">${code}</code>`}</dd>`;
  const groups = lineGroups(all).map(
    ({ heading, lines }) =>
      html`${heading === undefined ? nothing : html`<p><b>${prose(heading)}</b></p>`}
        <dl class="labelled">${lines.map(itemOf)}</dl>`,
  );
  return html`${groups}`;
}

function lanesTable({ heads, lines }: Lanes): Markup {
  const rows = lines.map(({ lane, text, place, isTrouble }) => {
    const cell = html`<td class="${isTrouble ? 'trouble' : 'step'}">${text} <small>${place}</small></td>`;
    return html`<tr>
      ${heads.map((_, at) => (at === lane ? cell : html`<td></td>`))}
    </tr>`;
  });
  return html`<table class="lanes">
    <thead>
      <tr>
        ${heads.map((head) => html`<th scope="col">${head}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows}
    </tbody>
  </table>`;
}

export function traceMarkup(trace: Trace | Lanes): Markup {
  if (trace.kind === 'lanes') return lanesTable(trace);
  const items = trace.events.map(({ time, text, place }) => html`<li>${time} ${text} <small>${place}</small></li>`);
  const list = html`<ul>
    ${items}
  </ul>`;
  if (trace.scene === undefined) return list;
  return html`<div class="player" data-scene="${JSON.stringify(trace.scene)}">${list}</div>`;
}

function evidenceMarkup({ heading, items }: EvidencePart): Markup {
  return html`<p>${prose(heading)}</p>
    ${items.map((one) => (typeof one === 'string' ? html`<p class="evidence">${one}</p>` : drawOperations(one)))}`;
}

/** Evidence shows its first part, whose diagram is that of the incident itself, and folds the others. */
function foldableTrace(trace: Trace | Lanes | RecordedEvidence, isDrawnAbove: boolean): Markup {
  if (trace.kind !== 'evidence') return foldable(trace.title, traceMarkup(trace), !trace.isDetail);
  const [first, ...others] = trace.parts.map(evidenceMarkup);
  const more = others.length === 0 ? nothing : foldable('More evidence', others);
  return html`${foldable(trace.title, first, !isDrawnAbove)} ${more}`;
}

/** @param isDrawnAbove True if the first chart of the report already shows the evidence. */
export function diagnosticCard(
  { level, label, name, summary, place, explanation, trace, actions }: Diagnostic,
  isDrawnAbove: boolean,
): Markup {
  return html`<div class="card diagnostic" tabindex="0" role="group" aria-label="${label} ${name}">
    <h2><b class="pill ${level}">${label}</b> ${name}: ${prose(summary)}</h2>
    ${place === undefined ? nothing : html`<code>${place}</code>`} ${labelledList(explanation)}
    ${trace === undefined ? nothing : foldableTrace(trace, isDrawnAbove)} ${labelledList(actions)}
  </div>`;
}
