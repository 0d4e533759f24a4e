// The methods that the supervisor serves to the CLI and to chaos-0.

import { type ComponentKind, groups, type InstanceSettings } from '@kubelab/topology';
import { type Callers, operators, stream, unary } from '@kubelab/wire/methods';
import type { HostCondition } from './host/conditions.js';

export type ProcessState = 'running' | 'paused' | 'restarting' | 'stopped';

/** The status of a component in `kubelab status`. */
export interface ComponentStatus {
  readonly name: string;
  readonly kind: ComponentKind;
  /** Null while the component is not running. */
  readonly pid: number | null;
  readonly address: string;
  /**
   * `unresponsive`: the process runs, but its debug service does not respond in time. `unreachable`: its
   * container runs, but is disconnected from the network.
   */
  readonly state: ProcessState | 'starting' | 'unresponsive' | 'unreachable';
  /**
   * The role that the component reports: leader, follower, active, standby, ... Empty if it does not respond.
   */
  readonly role: string;
  readonly ready: boolean;
  readonly restarts: number;
  readonly memoryBytes: number | null;
  /** The component's error message from its last exit. */
  readonly lastError: string | null;
  /** When its certificate expired (RFC 3339). Null if it is valid. */
  readonly certificateExpired: string | null;
  /**
   * When the process started (RFC 3339), if it responds. It identifies the process, because a restarted
   * container reuses the same PID.
   */
  readonly startTime?: string;
  /** Its release of kubelab, if it responds. */
  readonly release?: string;
  /** The host conditions that the component observes, if any. */
  readonly conditions?: readonly HostCondition[];
  /** Set if it is `unresponsive` while the machine is overloaded. */
  readonly mayBeBusy?: true;
  /** Set while its container's CPU limit throttles the component. */
  readonly isThrottled?: true;
  /** Set if the process runs with `--strict=true`. */
  readonly strict?: true;
  /** The mode of a running kube-proxy. */
  readonly proxyMode?: string;
  /** Set for an etcd member without data that waits to join the others. */
  readonly waitsToJoin?: true;
  /** Set if only Docker can bring the component back: describes the problem and the command that fixes it. */
  readonly needsDocker?: string;
  /** Set while the component is being added, removed or replaced. See ChangeProgress. */
  readonly change?: {
    readonly phase: NonNullable<InstanceSettings['phase']>;
    readonly step: string;
    readonly waitsFor?: string | undefined;
  };
  /** The path of the program that the user runs instead of the built-in component. */
  readonly program?: string;
}

export interface ClusterStatus {
  /** Whether all components are ready, and none is still joining. */
  readonly ready: boolean;
  /** The URL for kubectl. */
  readonly api: string;
  readonly components: readonly ComponentStatus[];
  /** The namespace to which the pids belong, if the cluster runs in one of its own. */
  readonly pidNamespace?: string;
  /** The supervisor's wall clock. Only the response to `supervisor.status` has it. */
  readonly nowMs?: number;
}

/** `renew` and `expire` give the component a valid or an expired certificate, and restart it if it runs. */
export const controlActions = [
  'kill',
  'pause',
  'resume',
  'restart',
  'stop',
  'start',
  'renew',
  'expire',
] as const;
export type ControlAction = (typeof controlActions)[number];

export interface ControlRequest {
  /** An instance, or a role such as `leader`. */
  readonly name: string;
  readonly action: ControlAction;
  /** If true, an action on a kubelet also affects the node's pods and its kube-proxy. */
  readonly wholeNode: boolean;
  /** Exempts the kube-proxy from `wholeNode`. */
  readonly sparesProxy?: boolean;
  /** Makes `resume` resume the node's pods, but not its kubelet. */
  readonly podsOnly?: boolean;
}

/**
 * A request to add, remove or replace a component of a running cluster. `own` has the settings of a new
 * instance.
 *
 * cluster.json has the desired topology, and the `phase` of each instance that joins or leaves. The
 * supervisor stores a change there before it does anything else. Then it works through the instance's steps,
 * each of which can be repeated, and stores the topology without the phase. So after a crash it starts the
 * steps again. A command only requests a change and reports the steps; the change continues if the command
 * exits.
 */
export type Change =
  | { readonly action: 'add'; readonly kind: string; readonly own: InstanceSettings }
  /** With `force`, a node is removed although it cannot be drained. */
  | { readonly action: 'remove'; readonly name: string; readonly force: boolean }
  /** An etcd member leaves the etcd cluster and rejoins under the same name with an empty disk. */
  | { readonly action: 'replace'; readonly name: string };

/** The state of a change that has been accepted. */
export interface ChangeProgress {
  readonly name: string;
  /** The steps that have begun, as sentences. */
  readonly steps: readonly string[];
  /** The reason why the last step has not finished. The supervisor keeps retrying that step. */
  readonly waitsFor?: string;
  readonly done: boolean;
}

/**
 * `admit` starts an etcd member that is kept stopped because it is being added or replaced. `reset` is only
 * recorded, because the caller asks the components itself (`resetMethods`).
 */
export const restoreActions = ['stop', 'start', 'restart', 'reset', 'resume', 'admit'] as const;

export interface RestoreRequest {
  /** All requests with the same `id` form one incident, titled with the first `text`. */
  readonly id: string;
  readonly text: string;
  readonly action: (typeof restoreActions)[number];
  readonly names: readonly string[];
  readonly wholeNode?: boolean;
  /** Clears pending joins and replacements of etcd members first. */
  readonly settles?: boolean;
}

const forOperators = { callers: operators, isOwnTraffic: true };

function forAdministrators(refusalFor: (commonName: string) => string) {
  const callers: Callers = {
    text: `${operators.text} who are in ${groups.masters}`,
    refusalOf: (peer, method) =>
      operators.refusalOf(peer, method) ??
      (peer.organizations.includes(groups.masters) ? undefined : refusalFor(peer.commonName)),
  };
  return { callers, isOwnTraffic: true };
}

export const supervisorMethods = {
  /** With `name`, the status may omit all other components, which saves a request to each. */
  status: unary<{ name: string } | null, ClusterStatus>('supervisor.status', {
    isReadOnly: true,
    ...forOperators,
  }),
  /** Whether a component is known not to run. A component that is only slow is not down. */
  isDown: unary<{ name: string }, boolean>('supervisor.isDown', forOperators),
  /**
   * Builds a status from the components' readiness notices, without memory metrics. Returns when the number
   * of ready components differs from `ready`, when one exits, or after a second. Once all have sent a notice,
   * it queries them as `status` does.
   */
  progress: unary<{ ready: number }, ClusterStatus>('supervisor.progress', forOperators),
  /** Returns the affected components, and their previous states. */
  control: unary<ControlRequest, { names: readonly string[]; states: readonly ProcessState[] }>(
    'supervisor.control',
    forOperators,
  ),
  /** Responds immediately. The supervisor then stops every component and pod process, and itself. */
  shutdown: unary<null, null>('supervisor.shutdown', forOperators),
  /**
   * The lock that lets only one command at a time change a cluster in containers. One message grants it, and
   * closing the stream releases it. If it is taken, the error `alreadyExists` has the holder as its message.
   */
  lock: stream<{ holder: string }, null>(
    'supervisor.lock',
    forAdministrators(() => `only ${groups.masters} may lock the cluster`),
  ),
};

export const reconfigureMethods = {
  /** Responds when the change is stored. A change deletes data and can start any program. */
  reshape: unary<Change, { names: readonly string[] }>(
    'supervisor.reshape',
    forAdministrators(() => `only ${groups.masters} may add and remove components`),
  ),
  changeProgress: unary<{ name: string }, ChangeProgress>('supervisor.changeProgress', forOperators),
};

const forRestores = forAdministrators(
  (name) => `only administrators can restore; the request came from ${name}`,
);

export const restoreControlMethods = {
  /** Stops and starts components while a backup is restored. */
  restore: unary<RestoreRequest, null>('supervisor.restore', forRestores),
  /** Switches a cluster in containers to a backup's Kubernetes version. */
  restoreVersion: unary<{ version: string }, null>('supervisor.restoreVersion', forRestores),
};
