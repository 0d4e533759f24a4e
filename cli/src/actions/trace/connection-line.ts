// Formats pod traffic and proxied connections as lines of `kubelab trace` output.

import {
  type ConnectionRecord,
  explainConnection,
  hasFailed,
  lastHop,
  resultOf,
  routeNamesOf,
  shortKey,
} from '@kubelab/telemetry/connections';
import { styled, type Terminal } from '@kubelab/terminal';
import type { TrafficRecord } from '../../features/trace/pod-traffic.js';

const trafficStyles = {
  listening: 'green',
  open: 'green',
  healed: 'green',
  closed: 'dim',
  stalled: 'red',
  cut: 'red',
  'not observed': 'yellow',
} as const;

/** Formats a flow or a pod's state: `12:00:01.234  db-1 > db-0:5432  open  1 connection, idle`. */
export function formatTraffic(terminal: Terminal, { timeMs, traffic }: TrafficRecord): string {
  const time = styled(terminal, 'dim', new Date(timeMs).toISOString().slice(11, 23));
  const state = styled(terminal, trafficStyles[traffic.state], traffic.state);
  return [time, traffic.subject, state, traffic.detail].join('  ').trimEnd();
}

/**
 * Formats a connection: `12:00:01.234  client > load-balancer-0 > kube-proxy-1 > web-0  tcp service/web  ok
 * 78 B sent, 412 B received, 2.1 ms  4bf92f35`. A brief line has no sizes.
 */
export function formatConnection(
  terminal: Terminal,
  { timeMs, connection }: ConnectionRecord,
  isBrief = false,
): string {
  const { id, service, questions: dnsQueries, sentBytes, receivedBytes, durationMs } = connection;
  const { protocol, status, skipped: unrecordedCount, attempts } = lastHop(connection);
  const resolvedQuery = dnsQueries.findLast(({ answer }) => answer === 'NOERROR');
  const networkPolicyText = attempts.find(({ result }) => result === 'connected')?.policy;
  const result = resultOf(connection);
  const notes = [
    explainConnection(connection),
    resolvedQuery && `${resolvedQuery.server} resolved ${resolvedQuery.name}`,
    networkPolicyText?.endsWith('allows it') && networkPolicyText,
    unrecordedCount > 0 && `${unrecordedCount} earlier connections were not recorded`,
  ].filter(Boolean);
  const duration = durationMs < 1_000 ? `${durationMs} ms` : `${(durationMs / 1_000).toFixed(1)} s`;
  return [
    styled(terminal, 'dim', new Date(timeMs).toISOString().slice(11, 23)),
    routeNamesOf(connection).join(' > '),
    `${protocol.toLowerCase()}${service === '' ? '' : ` service/${shortKey(service)}`}`,
    styled(
      terminal,
      hasFailed(connection) ? 'red' : result === 'stalled' ? 'yellow' : 'green',
      status ? `${result} ${status}` : result,
    ),
    isBrief ? duration : `${sentBytes} B sent, ${receivedBytes} B received, ${duration}`,
    styled(terminal, 'dim', id),
    ...(notes.length === 0 ? [] : [notes.join('; ')]),
  ].join('  ');
}
