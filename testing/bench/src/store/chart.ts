import type { RowResult } from './rows.js';

const title = 'How many times better kubelab is than etcd, row by row';
const width = 860;
const rowHeight = 26;
const marginLeft = 290;
const marginRight = 190;
const marginTop = 64;

/**
 * Returns an SVG chart of the store benchmark. It shows kubelab's ratios to etcd as bars on a logarithmic
 * scale, where 1 is etcd and a tick marks the goal. Works in light and dark mode.
 */
export function drawChart(
  results: readonly RowResult[],
  runInfo: { readonly machine: string; readonly commit: string; readonly versions: string },
): string {
  const ratioMax = Math.max(10, ...results.map(({ ratio }) => ratio));
  const ratioMin = Math.min(0.5, ...results.map(({ ratio }) => ratio));
  const scale = (width - marginLeft - marginRight) / Math.log(ratioMax / ratioMin);
  const ratioToX = (ratio: number) => marginLeft + Math.log(ratio / ratioMin) * scale;
  const height = marginTop + results.length * rowHeight + 34;
  const ticks = [0.5, 1, 2, 5, 10, 20, 50].filter((tick) => tick >= ratioMin && tick <= ratioMax);
  const gridLines = ticks.map(
    (tick) =>
      `<line x1="${ratioToX(tick)}" x2="${ratioToX(tick)}" y1="${marginTop - 6}" y2="${height - 28}" class="${tick === 1 ? 'one' : 'grid'}"/>` +
      `<text x="${ratioToX(tick)}" y="${height - 12}" text-anchor="middle" class="small">${tick}x</text>`,
  );
  const bars = results.map((result, index) => {
    const y = marginTop + index * rowHeight;
    const [barLeft, barRight] = [
      Math.min(ratioToX(1), ratioToX(result.ratio)),
      Math.max(ratioToX(1), ratioToX(result.ratio)),
    ];
    const barClass = result.ratio >= result.goal ? 'good' : result.ratio >= 1 ? 'fair' : 'poor';
    const unit = result.unit === '/s' ? '/s' : ` ${result.unit}`;
    const valueLabels = [result.kubelab, result.etcd].map(({ value }) =>
      Math.round(value).toLocaleString('en-US'),
    );
    return (
      `<text x="${marginLeft - 10}" y="${y + 15}" text-anchor="end">${result.name}</text>` +
      `<rect x="${barLeft}" y="${y + 3}" width="${Math.max(1, barRight - barLeft)}" height="16" rx="3" class="${barClass}"/>` +
      `<line x1="${ratioToX(result.goal)}" x2="${ratioToX(result.goal)}" y1="${y}" y2="${y + 22}" class="goal"/>` +
      `<text x="${Math.max(barRight, ratioToX(result.goal)) + 6}" y="${y + 15}" class="strong">${result.ratio.toFixed(result.ratio < 2 ? 2 : 1)}x</text>` +
      `<text x="${width - 8}" y="${y + 15}" text-anchor="end" class="small">${valueLabels.join(' | ')}${unit}</text>`
    );
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif"
  font-size="13" role="img" aria-label="${title}">
<title>${title}</title>
<style>
  text { fill: #1f2328 } .small { font-size: 11px; fill: #59636e } .strong { font-weight: 600 }
  .grid { stroke: #d1d9e0 } .one { stroke: #59636e } .goal { stroke: #1f2328; stroke-width: 2 }
  .good { fill: #2da44e } .fair { fill: #bf8700 } .poor { fill: #cf222e }
  @media (prefers-color-scheme: dark) {
    text { fill: #f0f6fc } .small { fill: #9198a1 } .grid { stroke: #3d444d } .one { stroke: #9198a1 } .goal { stroke: #f0f6fc }
  }
</style>
<text x="8" y="20" class="strong">The store against etcd: how many times better, bar from 1x, tick at the goal</text>
<text x="8" y="40" class="small">${runInfo.versions}; ${runInfo.machine}; commit ${runInfo.commit}. At the right: kubelab | etcd.</text>
${[...gridLines, ...bars].join('\n')}
</svg>
`;
}
