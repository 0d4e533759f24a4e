import './connections.css';
import { flowText } from '@kubelab/history/pod-flows';
import { bytesText } from '../../model/format.js';
import { flowsError, observedFlows } from './pod-traffic-state.js';

const rowsMax = 100;

/** Lists the open connections (flows) that were observed in the pods' sockets. Stalled flows come first. */
export function FlowList() {
  const flows = observedFlows.value.toSorted((a, b) => Math.sign(b.stalled) - Math.sign(a.stalled));
  if (flowsError.value !== '')
    return <p class="side-text muted">Pod sockets are not observed: {flowsError.value}</p>;
  if (flows.length === 0) return null;
  return (
    <ul class="flow-list" aria-label="Open connections of pods">
      {flows.slice(0, rowsMax).map((flow) => (
        <li key={flow.id}>
          <strong>{flow.id.replace('>', '→')}</strong>
          <span class={flow.stalled > 0 ? 'is-failed' : 'muted'}>{flowText(flow, bytesText)}</span>
        </li>
      ))}
      {flows.length > rowsMax ? <li>and {flows.length - rowsMax} more</li> : null}
    </ul>
  );
}
