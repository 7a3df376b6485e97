/** CSS for the animated replay of a test run. The colour variables come from the surrounding page. */
export const playerStyle = `
.say{background:none;min-height:2.8em;font-size:19px;line-height:1.4;font-weight:600;margin:0 0 8px;max-width:none;color:var(--ink)}
.player .say.good,.player li{background:none}.say.trouble{color:var(--amber)}.say.bad{color:var(--red)}.say.good{color:var(--green)}
.player svg{display:block;width:100%;height:auto;font:13px system-ui,sans-serif}
.player .grid{stroke:var(--line)}.player .now{stroke:var(--ink);opacity:.6}
.player .name{font-weight:650}.player .soft,.player .tick{fill:var(--soft)}.player .tick{font-size:11.5px}
.player rect.c0,.player circle.c0{fill:var(--c0)}.player rect.c1,.player circle.c1{fill:var(--c1)}.player rect.c2,.player circle.c2{fill:var(--c2)}
.player text.c0{fill:var(--c0)}.player text.c1{fill:var(--c1)}.player text.c2{fill:var(--c2)}
.player line.c0{stroke:var(--c0)}.player line.c1{stroke:var(--c1)}.player line.c2{stroke:var(--c2)}
.player .stored{opacity:.5}.player .asks{opacity:.8}.player .late{opacity:.25}.player .both{fill:var(--red-back);stroke:var(--red);stroke-dasharray:4 3}
.player rect.pause{fill:url(#hatching)}.player .sleep{fill:var(--card);opacity:.35}.player .stripe{fill:var(--card);opacity:.75}
.player text.on{font-size:12px;font-weight:600;fill:#fff}.player text.on.pause,.player text.on.late{opacity:1;fill:var(--ink);paint-order:stroke;stroke:var(--card);stroke-width:4px;stroke-linejoin:round}
.player .send{stroke-dasharray:2 4}
.player circle.dot{fill:var(--soft);stroke:var(--card);stroke-width:2}.player circle.dot.trouble{fill:var(--amber)}
.player text.beside{font-weight:650;paint-order:stroke;stroke:var(--card);stroke-width:4px;stroke-linejoin:round}.player text.trouble{fill:var(--amber)}
.player circle.bad{fill:var(--red)}.player circle.good{fill:var(--green-back);stroke:var(--green);stroke-width:2}
.player .inside{font-size:11px;font-weight:700;fill:#fff}.player .inside.good{fill:var(--green)}
.controls{display:flex;gap:8px;align-items:center;margin-top:8px}.controls input{flex:1;max-width:none;min-width:60px;accent-color:var(--ink);padding:0}
.player button{font:inherit;font-size:15px;color:inherit;background:var(--card);border:1px solid var(--line);border-radius:99px;padding:6px 15px;cursor:pointer;white-space:nowrap}
.all{margin-top:10px;color:var(--soft)}.all ol{margin:8px 0 0;padding:0;list-style:none}.all li{padding:4px 8px;border:0;border-radius:6px}
.all time{display:inline-block;width:64px;font-variant-numeric:tabular-nums}.all li[aria-current]{background:var(--page);color:var(--ink)}
@media screen and (max-width:620px){.controls{flex-wrap:wrap}.controls input{flex-basis:100%}}
`;
