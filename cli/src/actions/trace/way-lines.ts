import { styled, type Terminal } from '@kubelab/terminal';
import { aboutOf, barWidth, type Step, sharesOf } from '../../features/trace/trace-way.js';
import { componentName } from '../component-text.js';

/** Formats each step with its share of the time, then the total time of each component. */
export function wayLines(terminal: Terminal, title: string, way: readonly Step[]): string[] {
  const [first] = way;
  if (first === undefined) return [];
  const totalMs = way.reduce((sum, { tookMs }) => sum + tookMs, 0);
  const width = Math.max(...way.map(({ span }) => span.instance.length));
  const most = Math.max(...way.map(({ tookMs }) => tookMs), 1);
  const lines = way.map(({ span, tookMs }) => {
    const at = (span.startMs - first.span.startMs).toFixed(1).padStart(9);
    const bar = '█'.repeat(Math.round((tookMs / most) * barWidth)).padEnd(barWidth);
    const times = `${styled(terminal, 'dim', at)} ${tookMs.toFixed(1).padStart(8)} ms`;
    const name = styled(terminal, 'bold', span.name);
    const about = styled(terminal, 'dim', aboutOf(span));
    return `${times}  ${bar}  ${componentName(terminal, span.instance, width)}  ${name} ${about}`.trimEnd();
  });
  const head = `${title}: ${totalMs.toFixed(0)} ms in ${way.length} steps`;
  return [styled(terminal, 'bold', head), '', ...lines, '', `Time spent: ${sharesOf(way, totalMs)}`];
}
