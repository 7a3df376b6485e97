/** The open and folded sections of the HTML report. */
import { html, nothing, prose, type Markup } from './markup.js';

export function section(title: string, content: Markup, hint = ''): Markup {
  return html`<h2>${prose(title)}</h2>
    ${hint === '' ? nothing : html`<p class="hint">${prose(hint)}</p>`}
    <div class="card" tabindex="0" role="group" aria-label="${title}">${content}</div>`;
}

/** Returns content that a click on its summary shows or hides. */
export function foldable(summary: Markup | string, content: Markup | readonly Markup[], isOpen = false): Markup {
  return html`<details${isOpen ? html` open` : nothing}><summary>${summary}</summary>${content}</details>`;
}

export function folded(title: string, parts: readonly Markup[]): Markup {
  return parts.length === 0 ? nothing : foldable(html`<h2>${prose(title)}</h2>`, parts);
}

export function listOf(texts: readonly string[]): Markup {
  return html`<ul>
    ${texts.map((text) => html`<li>${prose(text)}</li>`)}
  </ul>`;
}

export function foldedList(title: string, texts: readonly string[]): Markup {
  return texts.length === 0 ? nothing : folded(title, [html`<div class="card">${listOf(texts)}</div>`]);
}
