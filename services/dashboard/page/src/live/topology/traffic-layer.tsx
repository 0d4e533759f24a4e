import './connections.css';
import { type Connection, explainConnection, resultOf } from '@kubelab/telemetry/connections';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { clusterNowMs } from '../../cluster-clock.js';
import type { Chart } from '../../model/chart.js';
import { type ConnectionRoute, connectionRoutes } from '../../model/connection-routes.js';
import { lastSeenMs } from '../../model/recent-connections.js';
import { connectionFailures, connections, newConnections } from '../connections.js';
import { ConnectionDots } from './connection-dots.js';
import { connectionFilterFor, findSelectedConnection } from './connection-selection.js';

/** A line stays for this long after its last connection. The mark of a failure stays longer. */
const lineVisibleMs = 4_000;
const markVisibleMs = 30_000;
const linesMax = 300;
const cachedRoutesMax = 2_000;

/**
 * Draws the recent connections to Services on the topology diagram: lines, moving dots, and a mark where a
 * connection has failed.
 */
export function TrafficLayer(props: {
  readonly chart: Chart;
  readonly selected: string;
  readonly select: (selection: string) => void;
}) {
  const { chart, selected, select } = props;
  const routesOf = useMemo(() => memoizeRoutes(chart), [chart]);
  const openConnection = ({ id }: Connection) => select(`connection/${id}`);
  const dotLayerRef = useRef<HTMLDivElement>(null);
  const latestProps = useRef({ routesOf, selected, openConnection });
  latestProps.current = { routesOf, selected, openConnection };
  useEffect(() => {
    if (dotLayerRef.current === null) return;
    const dots = new ConnectionDots(dotLayerRef.current, (connection) =>
      latestProps.current.openConnection(connection),
    );
    const unsubscribe = newConnections.subscribe((reportedConnections) => {
      const visibleConnections = reportedConnections.filter(
        connectionFilterFor(latestProps.current.selected),
      );
      dots.add(
        visibleConnections.filter((connection) => clusterNowMs() - lastSeenMs(connection) < markVisibleMs),
        latestProps.current.routesOf,
      );
    });
    return () => {
      unsubscribe();
      dots.stop();
    };
  }, [chart.layout.width, chart.layout.externalClientsBox?.y]);
  const lines = new Set<ConnectionRoute>();
  const failureMarks = new Map<string, { x: number; y: number; connection: Connection }>();
  const nowMs = clusterNowMs();
  const selectedConnection = findSelectedConnection(selected);
  const markedConnections = new Set(selectedConnection ? [selectedConnection] : connectionFailures.value);
  for (const connection of selectedConnection
    ? [selectedConnection]
    : connections.value.filter(connectionFilterFor(selected))) {
    const ageMs = selectedConnection ? 0 : nowMs - lastSeenMs(connection);
    for (const line of ageMs < markVisibleMs ? routesOf(connection) : []) {
      if (ageMs < lineVisibleMs || resultOf(connection) === 'stalled') lines.add(line);
      if (line.isFailed && markedConnections.has(connection))
        failureMarks.set(`${line.failureMark.x},${line.failureMark.y}`, { connection, ...line.failureMark });
    }
  }
  // Beyond the limit, successful connections are dropped first.
  const sortedLines = [...lines].sort((a, b) => Number(b.isFailed) - Number(a.isFailed)).slice(0, linesMax);
  return (
    <>
      <svg class={`ways ${selectedConnection ? 'ways-chosen' : ''}`} width="1" height="1" aria-hidden="true">
        {[false, true].map((isFailed) => (
          <path
            key={String(isFailed)}
            class={isFailed ? 'way-failed' : 'way-good'}
            d={sortedLines
              .filter((line) => line.isFailed === isFailed)
              .map(pathOf)
              .join('')}
          />
        ))}
        <path
          class="way-arrowheads"
          d={sortedLines.map(({ isFailed, arrowheads }) => (isFailed ? '' : arrowheads)).join('')}
        />
      </svg>
      <div ref={dotLayerRef} aria-hidden="true" />
      {[...failureMarks].map(([key, { x, y, connection }]) => (
        <button
          type="button"
          key={key}
          class="failure-mark"
          style={{ left: `${x}px`, top: `${y}px` }}
          title={explainConnection(connection)}
          aria-label={`Failure: ${explainConnection(connection)}`}
          onClick={() => openConnection(connection)}
        >
          ✕
        </button>
      ))}
    </>
  );
}

function pathOf({ route }: ConnectionRoute): string {
  return `M${route.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L')}`;
}

/** Caches routes, so that connections with the same hops and results share them. */
function memoizeRoutes(chart: Chart): (connection: Connection) => readonly ConnectionRoute[] {
  const cache = new Map<string, ConnectionRoute[]>();
  return (connection) => {
    const { hops, outcome, service } = connection;
    const hopKeys = hops.map((hop) => [
      hop.clientPod,
      hop.by,
      hop.ingress,
      hop.attempts.map(({ name, result }) => name + result),
    ]);
    const key = `${service} ${outcome} ${hopKeys}`;
    const routes = cache.get(key) ?? connectionRoutes(connection, chart);
    if (cache.size >= cachedRoutesMax) cache.clear();
    cache.set(key, routes);
    return routes;
  };
}
