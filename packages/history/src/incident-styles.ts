/**
 * Base CSS for an incident report that is saved as a standalone HTML file. It defines the variables that the
 * dashboard gets from tokens.css.
 */
export const standaloneFileStyles = `
:root {
  color-scheme: light dark;
  --mono: ui-monospace, "SF Mono", "Cascadia Code", "DejaVu Sans Mono", Menlo, Consolas, monospace;
  --bg: #f5f6f8; --surface: #fff; --sunken: #eef0f3; --line: #e1e4ea; --line-strong: #c9ced8;
  --ink: #151a23; --ink-2: #4b5565; --ink-3: #687183; --accent: #3b5bdb; --accent-soft: #e8edff;
  --good: #117a4b; --good-soft: #def4e8; --warn: #9a5b00; --warn-soft: #fdf0d8;
  --bad: #c22236; --bad-soft: #fde6e8;
  --kind-raft: #7c4ddb; --kind-store: #1477c9; --kind-request: #0d8a74; --kind-watch: #c9700a;
  --kind-node: #b8327f;
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --bg: #0e1116; --surface: #161a21; --sunken: #0b0e12; --line: #272e39; --line-strong: #3b4554;
    --ink: #e8ecf2; --ink-2: #a9b3c2; --ink-3: #8792a3; --accent: #8ea6ff; --accent-soft: #20294a;
    --good: #4ecb8d; --good-soft: #12301f; --warn: #f0b252; --warn-soft: #362711;
    --bad: #ff7a86; --bad-soft: #3d181d;
    --kind-raft: #b094ff; --kind-store: #5bb2f7; --kind-request: #43cbb0; --kind-watch: #f3a64a;
    --kind-node: #ef7fbd;
  }
}
* { box-sizing: border-box; margin: 0; padding: 0; }
body {
  background: var(--bg); color: var(--ink);
  font: 400 13.5px / 1.5 Inter, ui-sans-serif, system-ui, -apple-system, "Segoe UI", sans-serif;
}
a { text-decoration: none; }
code { font-family: var(--mono); font-size: 0.92em; }
main { max-width: 1180px; margin: 0 auto; padding: 28px clamp(12px, 3vw, 24px); }
main > header { margin-bottom: 16px; }
footer { margin-top: 16px; color: var(--ink-3); font-size: 12px; }
@media print {
  :root { color-scheme: light; --bg: #fff; }
  main { padding: 0; zoom: 0.68; max-width: none; }
}
`;

/**
 * The CSS for the report's heading and summary. `--who` is the colour of the acting component, whose kind is
 * in `data-family`.
 */
const summaryStyles = `
.incident-report { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
.incident-report [data-family] { --who: var(--ink-2); }
.incident-report [data-family="etcd-raft"] { --who: var(--kind-raft); }
.incident-report [data-family="apiserver"], .incident-report [data-family="kube-proxy"] { --who: var(--kind-store); }
.incident-report [data-family$="controller-manager"] { --who: var(--kind-node); }
.incident-report [data-family="scheduler"] { --who: var(--kind-watch); }
.incident-report [data-family="kubelet"] { --who: var(--kind-request); }
.report-heading { min-width: 0; }
.report-heading h1 { font-size: 21px; font-weight: 650; line-height: 1.25; overflow-wrap: anywhere; }
.report-heading p { display: flex; align-items: center; gap: 8px; margin-top: 4px; color: var(--ink-3); }
.report-state { padding: 1px 9px; border-radius: 99px; font-size: 12px; font-weight: 600; }
.report-state.is-ongoing { background: var(--bad-soft); color: var(--bad); }
.report-state.is-recovered { background: var(--warn-soft); color: var(--warn); }
.report-state.is-resolved { background: var(--good-soft); color: var(--good); }
.report-body { display: grid; grid-template-columns: minmax(0, 1fr); gap: 12px; }
.report-card { background: var(--surface); border: 1px solid var(--line); border-radius: 12px; }
.report-card h2 { font-size: 15px; font-weight: 620; }
.report-summary { display: grid; gap: 4px; padding: 12px 16px; color: var(--ink-2); overflow-wrap: anywhere; }
.report-summary a[href] { color: var(--accent); }
.report-summary summary { width: fit-content; color: var(--accent); cursor: pointer; }
.report-postmortem { display: grid; grid-template-columns: max-content 1fr; gap: 6px 16px; align-items: baseline; }
.report-postmortem dt { color: var(--ink); font-weight: 620; }
.report-postmortem dd { display: grid; gap: 4px; }
.report-effect { color: var(--ink); font-size: 16px; }
.report-effect b { font-weight: 620; }
.report-remedy { width: fit-content; padding: 3px 9px; border-radius: 6px; background: var(--warn-soft); color: var(--warn); }
.report-loss { padding: 8px 16px; border-radius: 8px; background: var(--warn-soft); color: var(--warn); }
`;

/** The CSS for the horizontal time axis, which shows outages, waits and events. */
/** The widths that the label of a bar can require. A label that needs more than the last one is truncated. */
export const barLabelWidthsPx = [50, 75, 100, 125, 150, 200];

const hideLabelRule = (widthPx: number) =>
  `@container (width < ${widthPx}px) { .report-gap [data-width="${widthPx}"] { display: none; } }`;

const axisStyles = `
.report-axis { --label: 216px; position: relative; padding: 10px 36px 28px 16px; break-inside: avoid; }
.report-scale { position: absolute; inset: 32px 36px 26px calc(16px + var(--label)); }
.report-scale > div { position: absolute; top: 0; bottom: 0; }
.report-outage { background: var(--bad-soft); opacity: 0.45; }
.report-cut,
.report-key [data-shape="report-cut"] { background: repeating-linear-gradient(120deg, var(--line) 0 1.5px, var(--surface) 1.5px 7px); }
.report-tick { border-left: 1px solid var(--line); }
.report-tick span {
  position: absolute; top: 100%; transform: translate(-50%, 2px);
  color: var(--ink-3); font-size: 11px; white-space: nowrap;
}
.report-scale > .report-flag { top: -18px; margin-left: -1px; border-left: 2px solid var(--good); }
.report-flag span { position: absolute; top: -2px; left: 6px; color: var(--good); font-size: 12px; font-weight: 600; white-space: nowrap; }
.report-flag.is-late span { left: auto; right: 8px; }
.report-track { position: relative; display: grid; grid-template-columns: var(--label) 1fr; align-items: center; }
.report-track > :first-child {
  padding-right: 14px; color: var(--who, var(--warn));
  font-size: 12px; font-weight: 560; line-height: 1.15; text-align: right; overflow-wrap: anywhere;
}
.report-track > code:first-child { font-size: 11px; }
.report-track > div { position: relative; height: 22px; }
.report-track[data-family] > div { height: 18px; background: linear-gradient(var(--line) 0 0) center / 100% 1px no-repeat; }
.report-band > span:first-child { color: var(--ink); }
.report-band > div { background: linear-gradient(var(--good) 0 0) center / 100% 4px no-repeat; }
.report-gap {
  position: absolute; top: 2px; height: 18px; min-width: 3px; overflow: hidden; border-radius: 3px;
  background: var(--bad); color: var(--surface); font-size: 11px; font-weight: 600; line-height: 18px;
  text-align: center; text-overflow: ellipsis; white-space: nowrap; container-type: inline-size;
}
${barLabelWidthsPx.map(hideLabelRule).join('\n')}
.report-gap.is-partly { background: var(--warn); }
.report-gap.is-unknown { background: var(--ink-3); }
.report-other { --who: var(--ink-3); }
.report-key { display: flex; flex-wrap: wrap; gap: 2px 16px; padding: 0 16px 10px; color: var(--ink-2); font-size: 12px; }
.report-key i { display: inline-block; width: 18px; height: 11px; margin-right: 6px; border-radius: 3px; vertical-align: middle; }
.report-key [data-shape="report-band"] { height: 4px; background: var(--good); }
.report-key [data-shape="is-out"] { background: var(--bad); }
.report-key [data-shape="is-partly"] { background: var(--warn); }
.report-key [data-shape="is-unknown"] { background: var(--ink-3); }
.report-key [data-shape="report-bar"] { border: 1px solid var(--warn); background: var(--warn-soft); }
.report-key [data-shape="report-mark"] { width: 9px; height: 9px; border-radius: 50%; background: var(--ink-2); }
.report-key [data-shape="report-outage"] { background: var(--bad-soft); }
.report-key [data-shape="report-cut"] { border: 1px solid var(--line-strong); }
.report-bar {
  position: absolute; top: 2px; height: 18px; min-width: 4px; padding: 0 4px; overflow: hidden;
  border: 1px solid color-mix(in srgb, var(--warn) 45%, transparent); border-radius: 5px;
  background: var(--warn-soft); color: var(--warn);
  font-size: 11px; line-height: 16px; text-align: center; text-overflow: ellipsis; white-space: nowrap;
}
.report-bar.is-narrow { padding: 0; overflow: visible; }
.report-bar.is-narrow b { position: absolute; left: calc(100% + 6px); background: var(--surface); }
.report-bar.is-narrow.is-late b { left: auto; right: calc(100% + 6px); }
.report-bar.is-main { border-color: var(--warn); }
.report-mark {
  position: absolute; top: 50%; width: 7px; height: 7px; transform: translate(-50%, -50%);
  border-radius: 50%; background: var(--who); opacity: 0.55;
}
.report-mark.is-main { z-index: 1; width: 11px; height: 11px; border: 1px solid var(--surface); opacity: 1; }
.report-mark.is-failure { z-index: 2; background: var(--bad); }
.report-mark:hover { opacity: 1; outline: 2px solid var(--accent); }
`;

/**
 * The CSS for the sequence diagram, which has a column ("lane") for each component and a row for each event.
 */
const sequenceStyles = `
.report-sequence { padding-bottom: 8px; }
.report-sequence ol { list-style: none; }
.report-lanes, .report-sequence li {
  display: grid; grid-template-columns: 96px calc(var(--lane) * var(--lanes)) 40px minmax(0, 1fr);
  padding-right: 16px;
}
.report-lanes {
  position: sticky; top: 0; z-index: 3; height: 98px; overflow: hidden;
  border-bottom: 1px solid var(--line); border-radius: 12px 12px 0 0; background: var(--surface);
}
.report-lanes h2 { padding: 10px 16px; }
.report-lanes > div { position: relative; }
.report-lanes > div span {
  position: absolute; bottom: -2px; max-width: 148px; overflow: hidden;
  transform: rotate(-35deg); transform-origin: 0 50%;
  color: var(--who); font-size: 11.5px; font-weight: 600; text-overflow: ellipsis; white-space: nowrap;
}
.report-legend {
  grid-column: -2; display: flex; flex-wrap: wrap; gap: 0 14px; justify-content: end; align-content: start;
  padding-top: 12px; color: var(--ink-3); font-size: 12px;
}
.report-legend svg { margin-right: 6px; }
.report-sequence li { break-inside: avoid; scroll-margin-top: 130px; }
.report-step { min-height: 34px; color: var(--ink-2); }
.report-step.is-main { color: var(--ink); }
.report-step:hover { background: color-mix(in srgb, var(--sunken) 70%, transparent); }
.report-step:target, .report-step.is-chosen { background: var(--accent-soft); }
.report-time { padding: 8px 8px 0 0; color: var(--ink-3); font-size: 12px; font-variant-numeric: tabular-nums; text-align: right; }
.is-main > .report-time { color: var(--ink); font-weight: 560; }
.report-drawing {
  position: relative;
  background: linear-gradient(90deg, transparent calc(50% - 1px), var(--line) 0 50%, transparent 0) 0 0 / var(--lane) 100%;
}
.report-drawing svg { position: absolute; width: 100%; height: calc(100% + 1px); overflow: visible; }
.report-line { fill: none; stroke: color-mix(in srgb, var(--ink-3) 70%, var(--surface)); stroke-width: 1.2; }
.report-line.is-main { stroke: var(--accent); stroke-width: 2.2; }
.report-line.is-inferred { stroke-dasharray: 4 3; }
.report-head { fill: color-mix(in srgb, var(--ink-3) 70%, var(--surface)); }
.report-head.is-main { fill: var(--accent); }
.report-dot { --dot: var(--who); fill: var(--dot); stroke: var(--dot); stroke-width: 0; }
.is-failure .report-dot { --dot: var(--bad); }
.report-dot.is-inferred { fill: var(--surface); stroke-width: 2; }
.report-number {
  justify-self: center; min-width: 24px; height: 20px; margin-top: 7px; padding: 0 4px; border-radius: 10px;
  color: var(--ink-3); font-size: 11px; font-weight: 600; line-height: 20px; text-align: center;
}
.is-main > .report-number { background: var(--accent); color: var(--surface); }
.is-failure > .report-number { background: var(--bad); color: var(--surface); }
.report-text { padding: 7px 0; overflow-wrap: anywhere; }
.is-main > .report-text > p:first-child { font-weight: 520; }
.report-who { color: var(--who); font-weight: 500; }
.is-main .report-who { font-weight: 650; }
.report-text small { font-size: 11.5px; font-weight: 400; }
.report-text small a { color: var(--ink-3); white-space: nowrap; }
.report-text small .report-link { margin-left: 4px; color: var(--accent); }
.report-text em {
  padding: 0 6px; border: 1px dashed var(--ink-3); border-radius: 9px;
  color: var(--ink-3); font-size: 11px; font-style: normal; font-weight: 400; white-space: nowrap;
}
.report-wait {
  width: fit-content; margin-top: 4px; padding: 3px 9px; border-radius: 6px;
  background: var(--warn-soft); color: var(--warn); font-size: 12px;
}
.report-text details { margin-top: 2px; color: var(--ink-2); font-size: 12px; }
.report-text summary { color: var(--accent); cursor: pointer; }
.report-divider p { grid-column: 3 / -1; padding: 5px 0 5px 40px; font-size: 12px; }
.report-pause { background: color-mix(in srgb, var(--sunken) 60%, transparent); color: var(--ink-3); font-style: italic; }
.report-recovery { background: var(--good-soft); color: var(--good); }
.report-recovery p { font-size: 13px; font-weight: 620; }
@media screen and (max-width: 760px) {
  .report-axis { --label: 104px; padding-right: 24px; }
  .report-scale { right: 24px; }
  .report-track > code:first-child { font-size: 9.5px; }
  .report-tick:nth-child(odd) span, .report-drawing, .report-lanes > div, .report-legend, .report-divider > span { display: none; }
  .report-lanes { position: static; height: auto; }
  .report-sequence li { grid-template-columns: 78px 32px minmax(0, 1fr); padding-right: 8px; }
  .report-divider p { grid-column: 1 / -1; padding-left: 16px; }
}
@media print {
  .report-body { display: block; }
  .report-body > * { margin-bottom: 12px; }
  .report-lanes { position: static; break-after: avoid; }
}
`;

/**
 * The CSS of the incident report that incident-view.ts renders. The rules use the variables of the
 * dashboard's tokens.css.
 */
export const incidentStyles = summaryStyles + axisStyles + sequenceStyles;
