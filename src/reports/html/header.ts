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

/** Sets the topic before a colon in bold. */
function conclusionMarkup(text: string): Markup {
  const [topic] = /^.{1,45}?:(?= )/.exec(text) ?? [];
  return html`<li>
    ${topic === undefined ? nothing : html`<b>${prose(topic)}</b>`}${prose(text.slice(topic?.length))}
  </li>`;
}

function overviewMarkup(page: Page, { title, status, conclusions, caveats }: Overview): Markup {
  return html`<h1>${prose(title)}</h1>
    <p class="verdict">${statusMarkup(page, status)}</p>
    ${
      conclusions.length === 0
        ? nothing
        : html`<ul class="conclusions">
            ${conclusions.map(conclusionMarkup)}
          </ul>`
    }
    ${
      caveats.length === 0
        ? nothing
        : html`<ul class="caveats">
            ${caveats.map((text) => html`<li>${prose(text)}</li>`)}
          </ul>`
    }`;
}

function answerMarkup(page: Page): Markup {
  const { title, verdict } = page;
  const status = verdict.kind === 'status' ? verdict.status : null;
  const lines = firstScreenOf(page).top.map((line) => (status ? [line] : line.split(/(?<=\.) (?=[A-Z])/)));
  const [[headline = title, ...reasons] = [], ...more] = lines;
  const details = [reasons, ...more].filter((sentences) => sentences.length > 0);
  return html`<h1 class="${verdict.outcome === 'failed' ? 'failed' : ''}">
      ${status ? statusMarkup(page, status) : prose(headline)}
    </h1>
    ${details.map((sentences) => html`<p class="lead">${prose(sentences.join(' '))}</p>`)}`;
}

export function headerOf(page: Page): Markup {
  const { verdict, startedAt, environment, partial } = page;
  const overview = verdict.kind === 'load-test' ? verdict.overview : undefined;
  const time = startedAt === null ? '' : `${startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  const needsPartial = partial !== null && overview?.status.text.includes(partial) !== true;
  return html`<header>
    <p class="top">${[time, environment].filter((part) => part !== '').join(' · ')}</p>
    ${overview === undefined ? answerMarkup(page) : overviewMarkup(page, overview)}
    ${needsPartial ? html`<p><b class="pill warning">incomplete</b> ${partial}</p>` : nothing}
  </header>`;
}
