/** Builds HTML and SVG. Text is escaped, so that names and messages cannot add elements to the page. */
import { printable } from '../../base/terminal-text.js';

export class Markup {
  constructor(readonly text: string) {}
}

type Value = string | number | Markup | readonly Markup[];

/** Template tag that builds HTML. Escapes all inserted values, except HTML that this tag has built. */
export function html(parts: TemplateStringsArray, ...values: readonly Value[]): Markup {
  return new Markup(parts.map((part, at) => part + (at < values.length ? textOf(values[at]) : '')).join(''));
}

export const nothing = html``;

/** Converts text to HTML in which option names, such as `--key-choice`, never wrap at a hyphen. */
export function prose(text: string): Markup {
  const parts = text.split(/(--[a-z][a-z-]*)/);
  return html`${parts.map((part, at) => (at % 2 === 1 ? html`<span class="option">${part}</span>` : html`${part}`))}`;
}

function textOf(value: Value): string {
  if (value instanceof Markup) return value.text;
  if (Array.isArray(value)) return value.map((one: Markup) => one.text).join('');
  return escaped(typeof value === 'number' ? String(Math.round(value * 10) / 10) : (value as string));
}

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

function escaped(text: string): string {
  return printable(text).replace(/[&<>"']/g, (character) => entities[character]);
}
