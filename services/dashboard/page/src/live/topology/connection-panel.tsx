import { explainConnection, lastHop, shortKey } from '@kubelab/telemetry/connections';
import { buildConnectionSteps } from '../../model/connection-steps.js';
import { bytesText, clockText, durationText } from '../../model/format.js';
import { hasProblem } from '../../model/recent-connections.js';
import { components } from '../live.js';
import { ResultBadge } from './connection-list.js';
import { findSelectedConnection } from './connection-selection.js';

/** The dashboard detects a component's exit within this time. */
const detectionDelayMs = 1_000;

/** The trace of one connection: its outcome, then each step from the DNS query to the pod. */
export function ConnectionPanel(props: {
  readonly selected: string;
  readonly select: (selection: string) => void;
}) {
  const connection = findSelectedConnection(props.selected);
  if (connection === undefined)
    return (
      <p class="side-text muted">
        This connection is no longer available. The dashboard keeps only recent connections.
      </p>
    );
  const { service, startMs, durationMs, sentBytes, receivedBytes } = connection;
  const { protocol, status } = lastHop(connection);
  const explanation = explainConnection(connection);
  const failedNodes = connection.hops
    .flatMap(({ attempts }) => attempts)
    .filter(({ result }) => result !== 'connected' && result !== 'denied')
    .map(({ name, node }) => node ?? name);
  const unresponsiveNode = components.value.find(
    ({ name, state, sinceMs }) =>
      failedNodes.includes(name) &&
      (state === 'down' || state === 'silent') &&
      sinceMs < startMs + detectionDelayMs,
  );
  return (
    <>
      <p class="side-text">
        <ResultBadge connection={connection} /> {protocol} {status} at {clockText(startMs)}
      </p>
      {explanation === '' ? null : (
        <p class={`side-text connection-reason ${hasProblem(connection) ? 'is-failed' : ''}`}>
          {explanation}.
        </p>
      )}
      {unresponsiveNode === undefined ? null : (
        <p class="side-text">
          The kubelet of {unresponsiveNode.name} did not respond either. Its pods remain endpoints until the
          node is marked NotReady.
        </p>
      )}
      <ol class="connection-steps">
        {buildConnectionSteps(connection).map(({ afterMs, actor, text, isFailed }, index) => (
          <li key={index} class={isFailed ? 'is-failed' : ''}>
            <time class="muted number">+{durationText(afterMs)}</time>
            <strong>{actor}</strong> {text}
          </li>
        ))}
      </ol>
      <p class="side-text">
        {bytesText(sentBytes)} sent and {bytesText(receivedBytes)} received in {durationText(durationMs)}.
      </p>
      {service === '' ? null : (
        <p class="side-text">
          <button
            type="button"
            class="button button-small"
            onClick={() => props.select(`service/${service}`)}
          >
            Service {shortKey(service)}
          </button>
        </p>
      )}
    </>
  );
}
