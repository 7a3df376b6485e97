/** Colours that people with colour blindness can tell apart. Source: Okabe and Ito, "Color Universal Design". */
const colours = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#b8860b', '#56b4e9', '#7b52c7'];
const darkColours = ['#4aa3df', '#f0813a', '#2fbf93', '#dd95bd', '#d9a92e', '#8fd0f5', '#b197ee'];

/** Returns a colour as a CSS variable, because dark screens need lighter colours. */
export function colourOf(index: number): string {
  return `var(--c${Math.max(0, index) % colours.length})`;
}

function variables(values: readonly string[]): string {
  return values.map((value, at) => `--c${at}:${value}`).join(';');
}

const rowsAsBlocks = (
  table: string,
): string => `${table} tbody{display:grid;grid-template-columns:repeat(auto-fill,minmax(260px,1fr));column-gap:32px}
${table} caption{display:table-caption}${table} thead{display:none}${table} tbody tr{display:block;padding:8px 0;border-bottom:1px solid var(--line)}${table} tbody th{display:block;border:0}
${table} td{display:flex;justify-content:space-between;padding:3px 5px;border:0}${table} td::before{content:attr(data-title);color:var(--soft);text-align:left;padding-right:8px}${table} td:not(:has(.pill)),${table} td::before{overflow-wrap:anywhere}${table} button.cell{flex:none}${table} .bar{display:none}${table} tr.heading{grid-column:1/-1}`;

/** Styles of the HTML report, for light and dark screens, phones and printers. */
export const style = `
:root{color-scheme:light dark;--page:#fafaf8;--card:#fff;--ink:#1b1b19;--soft:#66655f;--line:#e5e3dc;--blue:#0072b2;
--red:#b7260a;--red-back:#fde8e3;--green:#0a6749;--green-back:#e1f3eb;--amber:#7d5200;--amber-back:#fcf0d6;
${variables(colours)}}
@media screen and (prefers-color-scheme:dark){:root{--page:#161614;--card:#1f1f1c;--ink:#ecebe6;--soft:#a8a69e;
--line:#3a3933;--blue:#56b4e9;--red:#ff937a;--red-back:#4a1d13;--green:#74d6b0;--green-back:#123a2c;--amber:#f0c56c;--amber-back:#43330f;
${variables(darkColours)}}}
*{box-sizing:border-box}
body{margin:0;overflow-wrap:break-word;background:var(--page);color:var(--ink);font:16px/1.55 system-ui,sans-serif}
main{max-width:920px;margin:0 auto;padding:40px 20px 72px}
header p,footer,.hint{color:var(--soft)}
header .top,footer{font-size:14px}
h1{font-size:clamp(22px,4.2vw,30px);line-height:1.25;letter-spacing:-.015em;margin:10px 0 8px;text-wrap:balance}
h1.failed{color:var(--red)}
.lead{font-size:18px;max-width:64ch;margin:0 0 6px}
main.overview,main:has(>header+.card){max-width:1160px;padding-top:18px}header:has(+.card) .lead{max-width:none;line-height:1.4}
.overview .top{margin:0}.overview h1{margin:4px 0 8px}
.overview svg.wide{max-width:900px;margin-inline:auto}.overview header+h2{margin-top:16px}
header .verdict{color:var(--ink);font-size:19px;line-height:1.4;margin:0 0 8px}.verdict .pill{font-size:1em;border-radius:8px;margin-right:4px}
.conclusions{list-style:disc;padding-left:20px;line-height:1.4}.conclusions li,.risks li{border:0;padding:2px 0}
.caveats{margin-top:8px;padding-left:12px;border-left:3px solid var(--amber);color:var(--soft);font-size:14px;line-height:1.4}.caveats li{border:0;padding:0}
.charts{display:grid;grid-auto-flow:column;grid-auto-columns:minmax(0,1fr);gap:12px;margin:14px 0 12px}
.charts .card{margin:0;padding-block:10px}.charts h2{font-size:16px;margin:0}figcaption{color:var(--soft);font-size:13px;line-height:1.35}
@media screen and (max-width:860px){.charts{grid-auto-flow:row}}
h2{font-size:19px;margin:44px 0 4px}
.hint{margin:0 0 12px}
.hint+.hint{margin-top:-8px}
.legend{display:grid;grid-template-columns:max-content 1fr;gap:6px 14px;align-items:baseline;margin:16px 0;font-size:15px}.legend dd{margin:0;color:var(--soft)}
.card{background:var(--card);border:1px solid var(--line);border-radius:12px;padding:14px 18px;margin:12px 0;overflow-x:auto}
table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}
th,td{padding:8px 10px;text-align:right;border-bottom:1px solid var(--line);white-space:nowrap}
thead th{white-space:normal}
tbody tr:last-child>*{border-bottom:0}
th:first-child{text-align:left}
thead th{color:var(--soft);font-size:14px;font-weight:500;vertical-align:bottom}
thead .group{text-align:center}
table tbody .heading th{white-space:normal;font-weight:400;color:var(--soft);padding-top:14px}
.heading .result{float:right;margin-left:12px;color:var(--ink)}
th.left,td.left{text-align:left;white-space:normal}td.left .pill{white-space:nowrap}
h1 .pill{font-size:.8em;border-radius:8px;margin-right:4px}
.diagnostic h2{margin:4px 0}.diagnostic>details>summary,.labelled dt{font-weight:600}
.labelled{display:grid;grid-template-columns:minmax(5em,max-content) minmax(50%,1fr);gap:6px 14px;align-items:baseline;margin:10px 0}.labelled dd{margin:0}
.option{white-space:nowrap}
tr[hidden]{display:none}
input+.hint{margin:4px 0}
caption{display:none;text-align:left;color:var(--soft);font-size:14px}
a{color:var(--blue)}
td{position:relative}
.bar{position:absolute;left:10px;bottom:3px;height:3px;border-radius:2px;width:calc((100% - 20px)*var(--share))}
table.wide th,table.wide td{white-space:normal;padding:8px 5px}
table.wide tbody th{overflow-wrap:anywhere;min-width:7.5em}
table.wide thead .name{overflow-wrap:anywhere}
table.wraps tbody th{white-space:normal;min-width:8em}
table.wide .pill{max-width:10em;padding:1px 7px;font-size:13px;border-radius:12px;text-align:center}
@media screen and (min-width:1160px){main:not(.overview,:has(>header+.card)) .card:has(>table.wide.many){margin-inline:max(-140px,(920px - 100vw)/2)}}
th button{font:inherit;color:inherit;background:none;border:0;padding:0;cursor:pointer;text-align:inherit}
th button:hover{color:var(--ink)}
th[aria-sort] button::after{content:' ↑'}
th[aria-sort=descending] button::after{content:' ↓'}
input{font:inherit;color:inherit;background:var(--page);border:1px solid var(--line);border-radius:8px;padding:7px 12px;width:100%;max-width:320px}
table.plain th,table.plain td{padding:5px 10px;font-size:14px}
table.plain tbody th{font-weight:500}
table.lanes{table-layout:fixed}table.lanes th,table.lanes td{text-align:left;white-space:normal;overflow-wrap:anywhere;padding:5px 10px}
table.lanes td{border:0;font:14px ui-monospace,monospace}table.lanes td small{display:inline}table.lanes thead th{color:var(--ink);font-weight:600}
table.lanes .step{box-shadow:inset 3px 0 var(--soft)}table.lanes .trouble{box-shadow:inset 3px 0 var(--red);font-weight:600}
td.words,td.string{text-align:left;white-space:normal;min-width:120px;vertical-align:top}
.swatch{display:inline-block;width:10px;height:10px;border-radius:3px;margin-right:9px}
tbody th:has(.swatch){position:relative;padding-left:29px!important}th .swatch{position:absolute;margin:.45em 0 0 -19px}
.pill{display:inline-block;padding:1px 9px;border-radius:99px;font-size:14px;font-weight:600}
.good,.protected{color:var(--green);background:var(--green-back)}
.violation{color:var(--red);background:var(--red-back)}
.warning{color:var(--amber);background:var(--amber-back)}
.note{color:var(--soft);background:var(--page)}
ul{padding:0;margin:0;list-style:none}
li{padding:9px 0;border-bottom:1px solid var(--line);overflow-wrap:anywhere}
li:last-child{border-bottom:0}
.notes{padding:9px 0 2px;border-top:1px solid var(--line);color:var(--soft)}
.notes ul{color:var(--ink)}
li .pill{margin-right:8px}
td small,th small{font-weight:400;display:block;color:var(--soft);font-size:12px}
summary{cursor:pointer}
button.cell{font:inherit;color:inherit;background:none;border:0;padding:0;cursor:pointer;min-width:24px;text-align:right}
button.cell,button.cell .pill{text-decoration:underline dotted;text-underline-offset:3px}
[popover]{width:min(680px,94vw);max-height:88vh;padding:18px 22px;border:1px solid var(--line);border-radius:12px;background:var(--card);color:var(--ink);font-size:16px;text-align:left;white-space:normal}
[popover]::backdrop{background:#0007}
[popover] h3{margin:0}[popover] li{padding:4px 0;font-size:14px}[popover] button{float:right;margin-left:12px;font:inherit;padding:4px 14px}
details>summary>h2{display:inline-block;margin:18px 0 0}
summary:focus-visible,.card:focus-visible,button:focus-visible,input:focus-visible{outline:3px solid var(--blue);outline-offset:2px}
.evidence{font-size:15px;color:var(--soft);margin:8px 0}
code{font:14px/1.5 ui-monospace,monospace;overflow-wrap:anywhere}
.command{display:block}
svg{display:block;width:100%;height:auto;font:13px system-ui,sans-serif}
svg.narrow{display:none}
svg text{fill:var(--ink)}
svg .soft{fill:var(--soft)}
svg .name{font-weight:650}
svg .red{fill:var(--red);font-weight:650}
svg .grid{stroke:var(--line)}
svg .curve{fill:none;stroke-width:2.2;stroke-linejoin:round}
svg .thin{fill:none;stroke-width:1.2;stroke-linejoin:round;opacity:.75}
svg .dotted{fill:none;stroke-width:1.6;stroke-dasharray:2 3}
svg .wanted{fill:none;stroke:var(--ink);stroke-width:1.2;stroke-dasharray:6 4}
svg .errors{fill:none;stroke-width:2}
svg .ring{fill:none;stroke-width:2}
svg .fault{fill:var(--amber-back)}
svg .start{stroke:var(--amber)}
svg .crossed{stroke:var(--red);stroke-width:2}
svg .warned{fill:none;stroke:var(--amber);stroke-width:2;stroke-linejoin:round}
svg .part{stroke:var(--ink);stroke-width:.6}
svg .both{fill:var(--red-back)}
svg .zone{fill:var(--page);stroke:var(--soft)}
svg .lost{fill:var(--red-back);stroke:var(--red)}
svg .link{fill:none;stroke:var(--soft);stroke-linejoin:round}
svg .hold{fill:var(--soft)}
svg .late{fill:none;stroke:var(--soft);stroke-width:2;stroke-dasharray:4 3}
svg .send{stroke:var(--soft)}
svg .answer{fill:var(--card);stroke:var(--soft)}
svg .refused{fill:var(--green-back);stroke:var(--green)}
svg .green{fill:var(--green);font-weight:650}
svg .silent{fill:var(--card);stroke:var(--red)}
@media screen and (max-width:899px){th,td{padding:7px 5px;font-size:14px}tbody th{white-space:normal;overflow-wrap:anywhere;min-width:84px}.bar{left:5px;width:calc((100% - 10px)*var(--share))}}
@media screen and (max-width:620px){main{padding:24px 14px 48px}.card{padding:12px}svg.wide,svg.half{display:none}svg.narrow{display:block}
.lead{font-size:16px}td,td.left .pill{white-space:normal}thead th,.pill{font-size:12px}.swatch{margin-right:5px}}
@media screen and (max-width:1159px){${rowsAsBlocks('table.wide.many')}}
@media screen and (max-width:620px){${rowsAsBlocks('table.wide')}}
@media screen and (max-width:620px){table.wraps caption{display:table-caption}table.wraps thead{display:none}table.wraps tbody tr{display:grid;grid-template-columns:repeat(3,minmax(0,1fr));align-items:end;padding:4px 0}
table.wraps tbody tr+tr{border-top:1px solid var(--line)}table.wraps tbody th{grid-column:1/-1;border:0;padding:3px 5px}table.wraps .bar{display:none}
table.wraps td{border:0;padding:3px 5px;text-align:left;white-space:normal}table.wraps td::before{content:attr(data-title);display:block;color:var(--soft);font-size:11px;line-height:1.2}}
@media screen and (max-width:620px){table.wraps th[data-option]::before{content:attr(data-option) ' '}
main.overview:has(header+.charts){display:flex;flex-direction:column}main.overview:has(header+.charts)>header{display:contents}
.overview header>:not(.caveats){order:-2}.overview header+.charts{order:-1}}
@page{margin:12mm}
@media print{th,td,thead th,td .pill{font-size:11px}th,td{padding:5px 4px}thead th,tbody th{white-space:normal}.charts svg.half{display:none}.charts svg.half+svg.narrow{display:block}
table.wide th,table.wide td{padding:5px 2px;font-size:10px}table.wide .pill{font-size:10px;padding:1px 2px;max-width:6em}table.wide .swatch{margin-right:3px}main{padding:0;max-width:none}.card,li,svg{break-inside:avoid}h2{break-after:avoid}input{display:none}}
`;
