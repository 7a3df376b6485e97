/** Builds the interactive web page about Redlock's safety ("Charge the customer twice") as one offline HTML file. */
import type { DebateStories } from './choices.js';
import { browserScript, policyFor } from '../../src/reports/html/browser-script.js';
import { html, Markup } from '../../src/reports/html/markup.js';
import { playerStyle } from '../../src/reports/html/player-style.js';
import { style } from '../../src/reports/html/style.js';

const pageStyle = `
main{max-width:980px;padding-top:28px}
h1{font-size:clamp(26px,4.6vw,34px);margin:0 0 6px}
header p{margin:0;max-width:66ch}
nav{display:flex;flex-wrap:wrap;gap:4px;margin:20px 0 8px}
nav button,#end button{font:inherit;font-size:14.5px;color:var(--soft);background:none;border:1px solid transparent;border-radius:99px;padding:5px 12px;cursor:pointer}
nav button[aria-current=step]{color:var(--ink);border-color:var(--line);background:var(--card);font-weight:600}
#task{font-size:18px;max-width:72ch;margin:0 0 10px}
fieldset{border:0;margin:0 0 8px;padding:0}
legend{float:left;width:112px;font-weight:600;padding:7px 0}
fieldset div{display:flex;flex-wrap:wrap;gap:6px;margin-left:112px}
label input{position:absolute;opacity:0;width:1px;padding:0}
label span{display:inline-block;padding:7px 14px;border:1px solid var(--soft);border-radius:99px;background:var(--card);cursor:pointer}
label input:checked+span{background:var(--ink);color:var(--page);border-color:var(--ink)}
label input:disabled+span{opacity:.45;border-style:dashed;cursor:default}
label input:focus-visible+span{outline:3px solid var(--blue);outline-offset:2px}
.stage{position:relative;overflow:visible}
#bill{float:right;text-align:right;border-radius:12px;padding:6px 14px;margin:0 0 6px 14px;background:var(--page);color:var(--soft);font-size:13px}
#bill b{display:block;font-size:32px;line-height:1.1;color:var(--ink);font-variant-numeric:tabular-nums}
#bill.good,#bill.good b{color:var(--green)}#bill.good{background:var(--green-back)}
#bill.bad,#bill.bad b{color:var(--red)}#bill.bad{background:var(--red-back)}
.player{clear:none}.player svg{clear:both}
#end{min-height:190px;opacity:0}#end.on{opacity:1}
#end h2{margin:0 0 4px}#end p{margin:0 0 8px;max-width:72ch}#end a{color:var(--blue)}
#end button{background:var(--ink);color:var(--page);font-size:16px;padding:8px 18px}
#end code{background:var(--page);border:1px solid var(--line);border-radius:7px;padding:3px 8px}
@media(prefers-reduced-motion:no-preference){#end{transition:opacity .3s}#bill{transition:background .2s}}
@media screen and (max-width:620px){main{padding-top:18px}#task{font-size:16px}.say{font-size:17px;min-height:4.2em}legend{float:none;width:auto;padding:0 0 4px}fieldset div{margin:0}label span{padding:6px 12px;font-size:15px}#bill{float:none;display:flex;justify-content:space-between;align-items:center;margin:0 0 10px}#bill b{font-size:24px}header p{font-size:15px}nav button{padding:5px 8px}}
`;

/**
 * Returns the HTML of the page, with the recorded stories embedded as JSON.
 * @param versions The software that recorded the stories, such as "Redis 8.6.3"
 */
export function debatePage(stories: DebateStories, versions: string): string {
  const script = browserScript(new URL('./browser.js', import.meta.url));
  const data = JSON.stringify(stories);
  // Escapes "<", because a "</script>" inside a JSON string would end the script element.
  const embedded = data.replaceAll('<', '\\u003c');
  const { text } = html`<!doctype html>
    <html lang="en">
      <meta charset="utf-8" />
      <meta name="viewport" content="width=device-width, initial-scale=1" />
      <meta http-equiv="Content-Security-Policy" content="${policyFor([script])}" />
      <title>Charge the customer twice: the debate about Redlock</title>
      <meta
        name="description"
        content="Can a lock protect a payment? Break one, and see who was right about Redlock."
      />
      <style>
        ${new Markup(style + playerStyle + pageStyle)}
      </style>
      <main>
        <header>
          <h1>Charge the customer twice</h1>
          <p>
            Two workers have the same job: collect a bill of $20. So that only one of them does it, they use a lock.
            Five servers store the lock, and it expires after one second, because a crashed worker could not release it.
            This lock is called Redlock. Salvatore Sanfilippo designed it. Martin Kleppmann wrote in 2016 that it is not
            safe, and Sanfilippo replied that it is.
          </p>
        </header>
        <nav id="rounds" aria-label="Rounds"></nav>
        <p id="task"></p>
        <form id="levers"></form>
        <div class="card stage">
          <div id="bill" role="status"><span>the customer pays</span><b>$0</b></div>
          <div id="stage" class="player"></div>
        </div>
        <div class="card" id="end"></div>
        <footer>
          <p>
            Nothing here is drawn by hand. lockbench recorded each trace with real Redis servers and unmodified locks,
            on a simulated clock (${versions}).
          </p>
        </footer>
        <noscript><p>This page needs JavaScript. It loads nothing from the network.</p></noscript>
      </main>
      ${new Markup(`<script type="application/json" id="stories">${embedded}</script><script>${script}</script>`)}
    </html>`;
  return `${text}\n`;
}
