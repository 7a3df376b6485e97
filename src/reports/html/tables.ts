/** Renders the tables of the HTML report. */
import { parseDurationMs } from '../../base/units.js';
import {
  fullTitleOf,
  type Block,
  type Cell,
  type Column,
  type Field,
  type Matrix,
  type Page,
  type Table,
} from '../shared/page.js';
import { html, nothing, prose, type Markup } from './markup.js';
import { colourOf } from './style.js';

/** A table with more rows than this gets a filter, and is placed after the charts. */
const longTable = 15;

export function isLong(block: Block): boolean {
  return block.kind === 'table' && block.rows.length > longTable;
}

/** Maximum number of result columns in the table of all figures. A wider table is unreadable, so it is omitted. */
export const mostColumns = 24;

/** Returns a table with all figures of the CSV report: a row for each figure, and a column for each lock. */
export function everyFigure({ csvTable: { columns, rows } }: Page, labels: readonly string[]): Markup {
  if (rows.length === 0 || rows.length !== labels.length || rows.length > mostColumns) return nothing;
  const shown = columns.flatMap((name, column) => {
    const fields = rows.map((row) => row[column]);
    return fields.every((field) => field === null || field === '') ? [] : [{ name, fields }];
  });
  return html`<details>
    <summary><h2>Raw values</h2></summary>
    <p class="hint">The names are the columns of the CSV report.</p>
    <div class="card" tabindex="0" role="group" aria-label="Raw values">
      ${filterOf('Filter the metrics, for example: wait')}
      <table class="plain">
        <thead>
          <tr>
            <th scope="col">metric</th>
            ${labels.map((label) => html`<th scope="col">${label}</th>`)}
          </tr>
        </thead>
        <tbody>
          ${shown.map(
            ({ name, fields }) =>
              html`<tr>
                <th scope="row">${name}</th>
                ${fields.map((field) => html`<td class="${typeof field}">${fieldText(field)}</td>`)}
              </tr>`,
          )}
        </tbody>
      </table>
    </div>
  </details>`;
}

/** Shared number formatter. Creating one takes longer than formatting a number. */
const figures = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 6, useGrouping: false });

/** Returns an input that filters the rows of the table in the same card. It is hidden if scripts are off. */
export function filterOf(text: string): Markup {
  return html`<input type="search" placeholder="${text}" aria-label="${text}" hidden />
    <p class="hint" role="status"></p>`;
}

function fieldText(field: Field): string {
  if (typeof field === 'number') return Number.isInteger(field) ? String(field) : figures.format(field);
  return field === null ? '' : String(field);
}

/** A table with more columns than this gets a wider layout. On narrow screens, each of its rows becomes a block. */
const usualColumns = 8;
/** A wide table with at most this many columns becomes blocks only on a phone. */
const fewColumns = 4;
/** On a phone, the cells of a short table with more columns than this wrap, so that all of them are visible. */
const phoneColumns = 3;

export function tableOf(
  { label, rows, columns, hasValueLabels, isWide: wantsWide }: Table,
  labels: readonly string[],
): Markup {
  const idOf = (column: Column, row: number): string => `${label}-${column.title}-${row}`.replaceAll(/\W+/g, '-');
  const isWide = wantsWide ?? columns.length > usualColumns;
  const wraps = !isWide && columns.length > phoneColumns && rows.length <= longTable;
  // An indented row adds to the row above it, so sorting would change its meaning.
  const isSortable = rows.every((row) => /^\S/.test(row.label));
  const groups = neighbours(columns);
  const hasGroups = groups.some(([group]) => group !== '');
  const sections = [...Map.groupBy([...rows.keys()], (at) => rows[at].heading ?? '')];
  const headingOf = (heading: string, result: Cell | undefined): Markup =>
    heading === ''
      ? nothing
      : html`<tr class="heading">
          <th scope="rowgroup" colspan="${columns.length + 1}">${heading}${groupResult(result)}</th>
        </tr>`;
  const rowOf = (at: number, section: readonly number[]): Markup => {
    const { label: name, about, link } = rows[at];
    const shown = link ? html`<a href="${link}">${name}</a>` : name;
    const colour = colourOf(labels.indexOf(name));
    return html`<tr>
      <th scope="row" ${hasValueLabels ? html` data-option="${label}" ${settingValue(name)}` : nothing}>
        ${labels.includes(name) ? html`<i class="swatch" style="background:${colour}"></i>` : nothing}${shown}${about === undefined ? nothing : html`<small>${about}</small>`}
      </th>
      ${columns.map((column) => tableCell(column, at, section, colour, idOf(column, at)))}
    </tr>`;
  };
  return html`<table
    class="${isSortable ? 'sortable' : ''} ${isWide ? 'wide' : ''} ${columns.length > fewColumns ? 'many' : ''} ${wraps ? 'wraps' : ''}"
  >
    <caption>
      ${label}
    </caption>
    <thead>
      ${
        hasGroups
          ? html`<tr>
              <td></td>
              ${groups.map(([group, of]) => html`<th class="group" colspan="${of.length}">${group}</th>`)}
            </tr>`
          : nothing
      }
      <tr>
        <th scope="col">${label}</th>
        ${columns.map(headOf)}
      </tr>
    </thead>
    ${sections.map(
      ([heading, places]) =>
        html`<tbody>
          ${headingOf(heading, rows[places[0]].headingResult)}${places.map((at) => rowOf(at, places))}
        </tbody>`,
    )}
  </table>`;
}

/** Lets a setting such as `25` or `1s` sort by its value. */
function settingValue(text: string): Markup {
  const value = /^[\d.]+$/.test(text) ? Number(text) : parseDurationMs(text);
  return value === null ? nothing : html`data-value="${String(value)}"`;
}

function groupResult(result: Cell | undefined): Markup {
  return result === undefined ? nothing : html` <span class="result">${cellOf(result)}</span>`;
}

/** A title with a very long word, such as the path of a lock file, may break anywhere. */
function headOf({ title, isLeftAligned }: Column): Markup {
  if (isLeftAligned) return html`<th scope="col" class="left">${title}</th>`;
  return /\S{16}/.test(title) ? html`<th scope="col" class="name">${title}</th>` : html`<th scope="col">${title}</th>`;
}

function tableCell(column: Column, row: number, section: readonly number[], colour: string, id: string): Markup {
  const { cells, hasBars } = column;
  const title = fullTitleOf(column);
  const cell = cells[row];
  if (cell.detail !== undefined)
    return html`<td data-title="${title}">
      <button class="cell" popovertarget="${id}">${cellOf(cell)}</button>${detailOf(cell.detail, id)}
    </td>`;
  const value = cell.value === undefined ? nothing : html`data-value="${String(cell.value)}"`;
  if (column.isLeftAligned) return html`<td class="left" data-title="${title}" ${value}>${cellOf(cell)}</td>`;
  if (cell.value === undefined)
    return html`<td data-title="${title}" ${column.isLabel ? settingValue(cell.text) : nothing}>${cellOf(cell)}</td>`;
  const share = cell.value / Math.max(...section.map((at) => cells[at].value ?? 0), 1e-9);
  const bar =
    hasBars === true ? html`<i class="bar" style="--share:${share.toFixed(3)};background:${colour}"></i>` : nothing;
  return html`<td data-title="${title}" ${value}>${cellOf(cell)}${bar}</td>`;
}

/** Renders the details of a table cell as an HTML popover, which works without JavaScript. It opens at its button. */
function detailOf({ title, texts, story = [], command = '' }: NonNullable<Cell['detail']>, id: string): Markup {
  return html`<div popover id="${id}">
    <button popovertarget="${id}" popovertargetaction="hide" autofocus>Close</button>
    <h3>${title}</h3>
    ${texts.map((text) => html`<p>${prose(text)}</p>`)}
    ${
      story.length === 0
        ? nothing
        : html`<ul>
            ${story.map((line) => html`<li>${line}</li>`)}
          </ul>`
    }
    ${command === '' ? nothing : html`<p><code class="command">${command}</code></p>`}
  </div>`;
}

export function matrixOf({ label, columns, rows }: Matrix): Markup {
  return html`<table>
    <thead>
      <tr>
        <th scope="col">${label}</th>
        ${columns.map((column) => html`<th scope="col">${column.label}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map(
        (row) =>
          html`<tr>
            <th scope="row">${row.label}</th>
            ${row.cells.map(
              (cell) =>
                html`<td class="words">
                  ${
                    cell.note === ''
                      ? cellOf(cell)
                      : html`<details>
                          <summary>${cellOf(cell)}</summary>
                          ${cell.note}
                        </details>`
                  }
                </td>`,
            )}
          </tr>`,
      )}
    </tbody>
  </table>`;
}

function cellOf({ text, level, isGood, remark }: Cell): Markup {
  const kind = isGood === true ? 'good' : level;
  const shown = kind === undefined ? html`${text}` : html`<b class="pill ${kind}">${text}</b>`;
  return remark === undefined ? shown : html`${shown}<small>${remark}</small>`;
}

/** Joins the neighbouring columns that have the same group. */
function neighbours(columns: readonly Column[]): [group: string, of: Column[]][] {
  const groups: [string, Column[]][] = [];
  for (const column of columns) {
    const last = groups.at(-1);
    if (last?.[0] === (column.group ?? '')) last[1].push(column);
    else groups.push([column.group ?? '', [column]]);
  }
  return groups;
}
