/** The style sheet of the report. Colours only support what words, places and shapes say already. */
export const reportStyle = `
:root{color-scheme:light dark;--paper:#fff;--ink:#1d2025;--soft:#5c636d;--line:#e3e6ea;--panel:#f6f7f9;--lead:#2f66c4;--on-lead:#fff;
--calm:#7ba3e0;--bad:#bf2f26;--warn:#9a5b00;--good:#26734d;--gap:rgba(191,47,38,.13);--fault:#e9dcc3;--on-fault:#4a3812;--label:5.5rem}
@media (prefers-color-scheme:dark){:root{--paper:#15171b;--ink:#e4e7eb;--soft:#9ba3ae;--line:#2c3037;--panel:#1c1f24;--lead:#6f9fee;
--on-lead:#0d1420;--calm:#496fa8;--bad:#ff8078;--warn:#e5ab55;--good:#6fc79a;--gap:rgba(255,128,120,.17);--fault:#4b3f27;--on-fault:#f0dfba}}
*{box-sizing:border-box}
body{margin:0 auto;padding:2.5rem 1.5rem 4rem;max-width:64rem;background:var(--paper);color:var(--ink);
font:1rem/1.55 system-ui,-apple-system,"Segoe UI",Roboto,"Helvetica Neue",Arial,sans-serif;overflow-wrap:anywhere}
h1{margin:0;font-size:1.75rem;line-height:1.25;font-weight:650;letter-spacing:-.01em}
summary{cursor:pointer;padding:.25rem 0}main>:first-child h2,main>h2:first-child{margin-top:1.25rem}h2+h3{margin-top:0}
h2{margin:3rem 0 .75rem;font-size:1.15rem;font-weight:650}
h3{margin:1.75rem 0 .25rem;font-size:1rem;font-weight:650}
p{margin:.25rem 0}
a{color:inherit;text-underline-offset:.2em;text-decoration-color:var(--soft)}
:focus-visible{outline:2px solid var(--lead);outline-offset:2px}
code,pre{font:.875em/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono",monospace}
pre{margin:.5rem 0;padding:.75rem 1rem;background:var(--panel);border-radius:.4rem;white-space:pre-wrap}
.output{font-size:.8rem}
.scrolls{overflow-x:auto;background:linear-gradient(270deg,var(--paper) 40%,transparent) right/3rem 100% no-repeat local,
linear-gradient(270deg,var(--soft),transparent) right/.6rem 100% no-repeat scroll}
.verdict{margin:.35rem 0 0;font-size:1.15rem}
.facts,.note{color:var(--soft);font-size:.9rem}
.passed,.failed,.inconclusive{font-weight:650;white-space:nowrap}
.passed{color:var(--good)}.failed{color:var(--bad)}.inconclusive{color:var(--warn)}
figure{margin:1rem 0 0}
.calls svg{display:block}.calls text{fill:var(--ink);font:12px ui-monospace,Menlo,Consolas,monospace}
.calls .name{font-weight:700;text-anchor:middle}.calls .folded text{fill:var(--soft)}.calls text.hit{fill:var(--bad);font-weight:700}
.calls rect{fill:var(--panel);stroke:var(--calm)}.calls .committed text{fill:var(--good)}
.calls .missing text,.calls .doubled text{fill:var(--bad);font-weight:700}.calls .missing path{stroke:var(--bad);stroke-dasharray:2 3}
.calls path{fill:none;stroke:var(--ink)}.calls .life{stroke:var(--line);stroke-width:2}.calls .response path{stroke:var(--soft)}
.calls .response path:first-child{stroke-dasharray:4 3}.calls .hit path{stroke:var(--bad);stroke-width:2}
.run{position:relative;padding:0}
.row{display:grid;grid-template-columns:var(--label) minmax(0,1fr);align-items:center;min-height:1.6rem}
.row>span{padding-right:.6rem;color:var(--soft);font-size:.8rem;line-height:1.2;}
.row>small{align-self:end;padding:.7rem 0 .3rem;font-size:.8rem;color:var(--soft);line-height:1}
.track{position:relative;height:1.1rem}
.track::before{content:"";position:absolute;inset:50% 0 auto;border-top:1px solid var(--line)}
.track i,.gaps i{position:absolute;top:0;bottom:0;min-width:1px;font:600 .7rem/1.1rem system-ui,sans-serif;text-align:center;overflow:hidden;white-space:nowrap}
.leads{background:var(--lead);color:var(--on-lead);border-radius:.15rem}
.down{background:var(--paper);border:1px dashed var(--soft);border-width:1px 0;opacity:.7}
.paused{background:repeating-linear-gradient(90deg,var(--soft) 0 2px,var(--paper) 2px 5px);opacity:.8}
.runs{background:var(--calm)}.holds{background:var(--good)}.track .runs{top:.4rem;bottom:.4rem}.track .holds{top:.3rem;bottom:.3rem;min-width:2px}
.fault{background:var(--fault);box-shadow:inset 0 0 0 1px var(--warn);min-width:3px!important;color:var(--on-fault);border-radius:.15rem}
.nobody{background:var(--warn);border-radius:.15rem;top:.3rem!important;bottom:.3rem!important}
.found,.witness{background:var(--bad);min-width:3px!important;border-radius:.15rem}.track .found{box-shadow:-1px 0 var(--paper)}
.witness{background:var(--ink)}
.fails{background:repeating-linear-gradient(135deg,var(--warn) 0 3px,var(--fault) 3px 5px);min-width:3px!important;border-radius:.15rem}
.killed{color:var(--warn);background:var(--fault)}.crashed{color:var(--bad);background:var(--bad)}
.track .killed,.track .crashed{top:.35rem;bottom:.35rem;overflow:visible}
.killed::before,.crashed::before{content:"✕";position:absolute;left:0;top:50%;width:1rem;height:1rem;transform:translate(-50%,-50%);border-radius:50%;
background:var(--warn);color:var(--paper);font:700 .65rem/1rem system-ui,sans-serif;text-align:center}.crashed::before{background:var(--bad)}
.key .killed,.key .crashed{height:.4rem;top:-.1rem;margin-left:.5rem}.key .idle{background:var(--line)}
.gaps{position:absolute;inset:0 0 1.6rem var(--label);pointer-events:none}
.gaps i{background:var(--gap)}
.gaps b{position:absolute;top:0;bottom:0;width:1px;background:var(--ink);opacity:.6}
.chart{position:relative;height:5rem}
.chart svg{position:absolute;inset:0;width:100%;height:100%;overflow:visible}
.chart em{position:absolute;right:100%;padding-right:.5rem;font-style:normal;font-size:.7rem;color:var(--soft);line-height:1;white-space:nowrap;transform:translateY(-50%)}
.chart hr{position:absolute;left:0;right:0;margin:0;border:0;border-top:1px solid var(--line)}
.chart path{vector-effect:non-scaling-stroke;fill:none;stroke-width:1.5;stroke-linejoin:round;stroke-linecap:round}
.chart .ok{fill:var(--calm);stroke:none}.chart .lost{fill:var(--bad);opacity:.55;stroke:none}
.chart .probe{stroke:var(--ink)}.chart .p50{stroke:var(--lead)}.chart .p99{stroke:var(--soft);stroke-width:1}
.axis{position:relative;height:1.6rem;font-size:.75rem;color:var(--soft)}
.axis span{position:absolute;top:.35rem;transform:translateX(-50%);white-space:nowrap}
.axis span:first-child{transform:none}
.key{display:flex;flex-wrap:wrap;gap:.2rem 1.1rem;margin:.6rem 0 0;padding:0;list-style:none;color:var(--soft);font-size:.8rem}
.key i{display:inline-block;position:relative;top:.1rem;width:1.1rem;height:.75rem;margin-right:.4rem;border-radius:.15rem}
.key .nobody{top:.1rem!important}.key .line{height:2px;top:-.2rem}.key .calm{background:var(--calm)}.key .lost{background:var(--bad);opacity:.55}.key .mid{background:var(--lead)}.key .slow{background:var(--soft)}
.moment{margin-top:.75rem}
.moment input{width:calc(100% - var(--label) + 1rem);margin:0 -.5rem 0 calc(var(--label) - .5rem);accent-color:var(--lead)}
.moment output{display:block;min-height:3em;font-size:.9rem}
.ops{margin:.75rem 0 0;padding:0;list-style:none;border-top:1px solid var(--line)}
.ops li{padding:.5rem 0 .6rem;border-bottom:1px solid var(--line)}
.ops p{display:flex;flex-wrap:wrap;gap:0 .75rem;align-items:baseline}
.ops small{color:var(--soft)}
.span{position:relative;height:.5rem;margin-top:.35rem;background:var(--panel);border-radius:.25rem}
.span i{position:absolute;top:0;bottom:0;min-width:4px;background:var(--lead);border-radius:.25rem}
.span .open{background:linear-gradient(90deg,var(--lead),transparent);border-radius:.25rem 0 0 .25rem}
table{width:100%;border-collapse:collapse;font-size:.93rem}
td.name{min-width:9rem}
th,td{padding:.4rem .9rem .4rem 0;text-align:left;vertical-align:top;border-bottom:1px solid var(--line)}
th{color:var(--soft);font-weight:500;font-size:.8rem}
thead th{overflow-wrap:normal}
td.time{white-space:nowrap;font-variant-numeric:tabular-nums;color:var(--soft)}
dl{margin:0}dt .note{font-weight:400}dt{margin-top:.9rem;font-weight:650}dd{margin:.1rem 0 0}
@media (max-width:40rem){:root{--label:4.6rem}body{padding:1.5rem 1rem 3rem}h1{font-size:1.45rem}h2{margin-top:2.25rem}
.row>span{font-size:.75rem}.axis span:nth-child(even){display:none}
table:not(.grid) thead{position:absolute;clip-path:inset(50%);width:1px;height:1px;overflow:hidden}
table:not(.grid) tr{display:grid;grid-template-columns:auto minmax(0,1fr);gap:0 .75rem;padding:.5rem 0;border-bottom:1px solid var(--line)}
table:not(.grid) td{border:0;padding:.1rem 0}.grid th,.grid td{padding-right:.4rem;font-size:.75rem}td.wide{grid-column:1/-1}}
@media print{:root{color-scheme:light}body{max-width:none;padding:0;font-size:10pt}*{print-color-adjust:exact;-webkit-print-color-adjust:exact}
.calls svg{max-width:100%;height:auto}.moment{display:none}figure,li,tr{break-inside:avoid}h2,h3{break-after:avoid}}
@media (forced-colors:active){.track i,.gaps i,.span i{border:1px solid}}
`;
