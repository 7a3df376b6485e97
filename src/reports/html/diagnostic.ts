/** Renders diagnostics, labelled lines and traces in the HTML report. */
import { lineGroups, type Diagnostic, type LabelledLine, type Lanes, type Trace } from '../shared/diagnostic-blocks.js';
import { html, nothing, prose, type Markup } from './markup.js';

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

function foldableTrace(trace: Trace | Lanes): Markup {
  const content = html`<summary>${trace.title}</summary>
    ${traceMarkup(trace)}`;
  return trace.isDetail ? html`<details>${content}</details>` : html`<details open>${content}</details>`;
}

export function diagnosticCard({
  level,
  label,
  name,
  summary,
  place,
  explanation,
  trace,
  actions,
}: Diagnostic): Markup {
  return html`<div class="card diagnostic" tabindex="0" role="group" aria-label="${label} ${name}">
    <h2><b class="pill ${level}">${label}</b> ${name}: ${prose(summary)}</h2>
    ${place === undefined ? nothing : html`<code>${place}</code>`} ${labelledList(explanation)}
    ${trace === undefined ? nothing : foldableTrace(trace)} ${labelledList(actions)}
  </div>`;
}
