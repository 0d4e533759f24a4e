import { styled, type Terminal } from '@kubelab/terminal';
import { barWidth, formatTimeShares, type PathStep, spanSubject } from '../../features/trace/causal-path.js';
import { formatComponentName } from '../component-text.js';

/**
 * Formats the chain of spans that led to an effect, for `kubelab trace`. Shows each step with its share of
 * the time, then the total time of each component.
 */
export function formatCausalPath(terminal: Terminal, title: string, path: readonly PathStep[]): string[] {
  const [firstStep] = path;
  if (firstStep === undefined) return [];
  const totalMs = path.reduce((sum, { tookMs }) => sum + tookMs, 0);
  const nameWidth = Math.max(...path.map(({ span }) => span.instance.length));
  const longestMs = Math.max(...path.map(({ tookMs }) => tookMs), 1);
  const lines = path.map(({ span, tookMs }) => {
    const offsetText = (span.startMs - firstStep.span.startMs).toFixed(1).padStart(9);
    const bar = '█'.repeat(Math.round((tookMs / longestMs) * barWidth)).padEnd(barWidth);
    const times = `${styled(terminal, 'dim', offsetText)} ${tookMs.toFixed(1).padStart(8)} ms`;
    const name = styled(terminal, 'bold', span.name);
    const subject = styled(terminal, 'dim', spanSubject(span));
    return `${times}  ${bar}  ${formatComponentName(terminal, span.instance, nameWidth)}  ${name} ${subject}`.trimEnd();
  });
  const heading = `${title}: ${totalMs.toFixed(0)} ms in ${path.length} steps`;
  return [
    styled(terminal, 'bold', heading),
    '',
    ...lines,
    '',
    `Time spent: ${formatTimeShares(path, totalMs)}`,
  ];
}
