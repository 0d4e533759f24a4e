import {
  assessHealth,
  type ComponentHealth,
  type Health,
  withHostEvidence,
  withIncidentEvidence,
} from '@kubelab/component/cluster-health';
import type { HostCondition } from '@kubelab/component/host-conditions';
import type { IncidentList } from '@kubelab/history/incidents';

/** The part of a polled component's state that the verdict needs. */
export interface PolledComponent extends Pick<ComponentHealth, 'name' | 'role' | 'ready' | 'isThrottled'> {
  readonly component: string;
  readonly state: 'running' | 'starting' | 'silent' | 'down';
  readonly isShortOfCpu?: true;
  readonly conditions?: readonly HostCondition[];
}

export function componentHealthOf(polled: PolledComponent): ComponentHealth {
  const { name, component, state, role, ready, isShortOfCpu, isThrottled } = polled;
  return {
    name,
    kind: component,
    state: state === 'silent' ? 'unresponsive' : state,
    role,
    ready,
    ...(isThrottled && { isThrottled }),
    ...(state === 'silent' && isShortOfCpu && { mayBeBusy: true }),
  };
}

/** Returns the verdict of `kubelab status` on the dashboard's data. */
export function clusterHealthOf(
  states: readonly PolledComponent[],
  apiResponds: boolean,
  incidents: IncidentList | undefined,
): Health {
  const components = states.map(componentHealthOf);
  const assessment = assessHealth({ ready: components.every(({ ready }) => ready), components }, apiResponds);
  return withHostEvidence(withIncidentEvidence(assessment, components, incidents), {
    pathFailure: undefined,
    conditions: states.flatMap(({ conditions = [] }) => conditions),
  });
}
