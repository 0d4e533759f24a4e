import type { DebugStatus } from '@kubelab/component/methods';
import { debugMethods } from '@kubelab/component/methods';
import type { ComponentStatus } from '@kubelab/component/supervisor-methods';
import { type QueryOptions, queryComponent, type WireClient } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { addressText } from '../cluster/addresses.js';
import type { ComponentSpec } from '../cluster/topology.js';

/**
 * Returns the status that a component reports itself. The caller must fill in `restarts` and
 * `certificateExpired`, which the component does not report.
 */
export async function queryComponentStatus(
  world: World,
  spec: ComponentSpec,
  client: WireClient,
  options?: QueryOptions,
): Promise<ComponentStatus> {
  const result = await queryComponent(
    world,
    { name: spec.name, client },
    (_, callOptions) => client.call(debugMethods.status, null, callOptions),
    options,
  );
  if ('value' in result) return statusFromResponse(spec, result.value);
  return { ...statusFromResponse(spec, undefined), ...(result.reason === 'busy' && { mayBeBusy: true }) };
}

/** Converts a response to `debug.status`. If there is no response, the component is `unresponsive`. */
export function statusFromResponse(
  { name, kind, listen }: ComponentSpec,
  response: Partial<DebugStatus> | undefined,
): ComponentStatus {
  const {
    role = '',
    ready = false,
    pid = null,
    memoryBytes = null,
    lastError = null,
    conditions = [],
  } = response ?? {};
  const { startTime, release, waitsToJoin, strict, proxyMode, isThrottled } = response ?? {};
  const respondingState = ready ? 'running' : 'starting';
  return {
    name,
    kind,
    pid,
    address: addressText(listen),
    state: response === undefined ? 'unresponsive' : respondingState,
    role,
    ready,
    restarts: 0,
    memoryBytes,
    lastError,
    certificateExpired: null,
    ...(conditions.length > 0 && { conditions }),
    ...(isThrottled === true && { isThrottled }),
    ...(strict === true && { strict }),
    ...(proxyMode !== undefined && { proxyMode }),
    ...(waitsToJoin === true && { waitsToJoin }),
    ...(release !== undefined && { release }),
    ...(startTime !== undefined && { startTime }),
  };
}

/**
 * Whether the component has no process that can be reached. That includes a running container in which the
 * component has not started, such as an etcd member that is being removed.
 */
export function isAbsent({
  state,
  needsDocker,
  startTime,
}: Pick<ComponentStatus, 'state' | 'needsDocker' | 'startTime'>): boolean {
  if (state === 'starting') return needsDocker !== undefined && startTime === undefined;
  return state === 'stopped' || state === 'restarting' || state === 'unreachable';
}
