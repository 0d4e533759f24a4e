import {
  type ConnectionRecord,
  hasFailed,
  lastHop,
  remarkOn,
  resultOf,
  shortKey,
  stationsOf,
} from '@kubelab/telemetry/connections';
import { styled, type Terminal } from '@kubelab/terminal';

/**
 * Formats a connection: `12:00:01.234  client > load-balancer-0 > kube-proxy-1 > web-0  tcp service/web  ok
 * 78 B sent, 412 B received, 2.1 ms  4bf92f35`.
 */
export function connectionLine(terminal: Terminal, { timeMs, connection }: ConnectionRecord): string {
  const { id, service, questions, sentBytes, receivedBytes, durationMs } = connection;
  const { protocol, status, skipped, attempts } = lastHop(connection);
  const found = questions.findLast(({ answer }) => answer === 'NOERROR');
  const policy = attempts.find(({ result }) => result === 'connected')?.policy;
  const result = resultOf(connection);
  const notes = [
    remarkOn(connection),
    found && `${found.server} resolved ${found.name}`,
    policy?.endsWith('allows it') && policy,
    skipped > 0 && `${skipped} earlier ones were not recorded`,
  ].filter(Boolean);
  const duration = durationMs < 1_000 ? `${durationMs} ms` : `${(durationMs / 1_000).toFixed(1)} s`;
  return [
    styled(terminal, 'dim', new Date(timeMs).toISOString().slice(11, 23)),
    stationsOf(connection).join(' > '),
    `${protocol.toLowerCase()}${service === '' ? '' : ` service/${shortKey(service)}`}`,
    styled(
      terminal,
      hasFailed(connection) ? 'red' : result === 'rerouted' || result === 'stalled' ? 'yellow' : 'green',
      status ? `${result} ${status}` : result,
    ),
    `${sentBytes} B sent, ${receivedBytes} B received, ${duration}`,
    styled(terminal, 'dim', id),
    ...(notes.length === 0 ? [] : [notes.join('; ')]),
  ].join('  ');
}
