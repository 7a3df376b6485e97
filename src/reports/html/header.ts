/** The top of the HTML report, which gives the result. */
import { firstScreenOf } from '../shared/first-screen.js';
import type { Page } from '../shared/page.js';
import { verdictText, type Status } from '../shared/status.js';
import { shownOutcomeOf, type Overview } from '../shared/verdict.js';
import { html, nothing, prose, type Markup } from './markup.js';

const looks = { passed: 'good', failed: 'violation', 'not valid': 'warning', undecided: 'warning' };

function statusMarkup(page: Page, status: Status): Markup {
  return html`<b class="pill ${looks[shownOutcomeOf(page.verdict)]}">${verdictText(status)}</b> ${prose(status.text)}`;
}

function listMarkup(look: string, texts: readonly string[], mark = nothing): Markup {
  const items = texts.map((text) => html`<li>${mark}${prose(text)}</li>`);
  return texts.length === 0
    ? nothing
    : html`<ul class="${look}">
        ${items}
      </ul>`;
}

function overviewMarkup(page: Page, { title, status, conclusions, risks, load, caveats }: Overview): Markup {
  return html`<h1>${prose(title)}</h1>
    <p class="verdict">${statusMarkup(page, status)}</p>
    ${listMarkup('conclusions', conclusions)} ${listMarkup('risks', risks, html`<b class="pill warning">warning</b>`)}
    ${listMarkup('caveats', [...load, ...caveats.slice(0, 1)])}`;
}

function answerMarkup(page: Page): Markup {
  const { title, verdict } = page;
  const status = verdict.kind === 'status' ? verdict.status : null;
  const [headline = title, ...details] = firstScreenOf(page).top;
  return html`<h1 class="${verdict.outcome === 'failed' ? 'failed' : ''}">
      ${status ? statusMarkup(page, status) : prose(headline)}
    </h1>
    ${details.map((text) => html`<p class="lead">${prose(text)}</p>`)}`;
}

export function headerOf(page: Page): Markup {
  const { verdict, startedAt, environment, partial } = page;
  const overview = verdict.kind === 'load-test' ? verdict.overview : undefined;
  const time = startedAt === null ? '' : `${startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  const needsPartial = partial !== null && overview?.isAboutPartial !== true;
  return html`<header>
    <p class="top">
      ${[time, environment].filter((part) => part !== '').join(' · ')}${page.isOfSweep ? html` · <a href="../report.html">Back to the sweep</a>` : nothing}
    </p>
    ${overview === undefined ? answerMarkup(page) : overviewMarkup(page, overview)}
    ${needsPartial ? html`<p><b class="pill warning">incomplete</b> ${partial}</p>` : nothing}
  </header>`;
}
