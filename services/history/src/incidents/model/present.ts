import type { ClusterModel } from './cluster-model.js';
import { is } from './events.js';
import { forever } from './spans.js';

/**
 * The current state of a failed component. `stopped`, `disconnected` and `frozen` (paused or hung) were
 * observed on its container. `down` and `unresponsive` are known only from its events.
 */
export type PresentState = 'stopped' | 'disconnected' | 'frozen' | 'starting' | 'down' | 'unresponsive';

/** Returns undefined if the component has no open failure. */
export function presentStateOf(name: string, model: ClusterModel): PresentState | undefined {
  const { failures, events, evidence } = model;
  const failure = failures.findLast(({ component, toMs }) => component === name && toMs === forever);
  if (failure === undefined) return undefined;
  const container = evidence.containers?.[name]?.state;
  if (container === 'stopped' || container === 'disconnected') return container;
  if (container === 'restarting') return 'starting';
  // A new process can be paused before it is ready.
  const lastEvent = events.findLast(
    (event) =>
      event.subject === `component/${name}` &&
      is(event, 'component.silent', 'component.answering', 'component.started', 'component.ended'),
  );
  if (failure.mode === 'unresponsive' || lastEvent?.kind === 'component.silent')
    return container === 'running' ? 'frozen' : 'unresponsive';
  if (failure.restart !== undefined) return 'starting';
  const isStuck = failure.sightings.some((event) => is(event, 'component.failed'));
  return container === 'running' && !isStuck && !isHeldByKubelab(name, model) ? 'starting' : 'down';
}

/** Whether a kubelab command or a fault has stopped the component, which leaves its container running. */
function isHeldByKubelab(name: string, { actions }: ClusterModel): boolean {
  return actions.some(({ targets, toMs }) => toMs === forever && targets.includes(name));
}
