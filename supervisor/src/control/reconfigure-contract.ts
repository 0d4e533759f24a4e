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
import type { InstanceSettings } from '@kubelab/topology';
import type { ClusterOptions } from '../cluster/cluster-options.js';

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

/** The part of a change that differs between processes and containers. Each function is idempotent. */
export interface InstanceDriver {
  /**
   * Stores the cluster's options, and gives each instance its certificate and the file with its peers'
   * addresses. The supervisor then manages exactly these instances. New instances need not run before
   * `start`.
   */
  apply(cluster: ClusterOptions): Promise<void>;
  /** Reports whether the instance runs and is ready. */
  isReady(name: string): Promise<boolean>;
  /** Stops an instance if it runs, and keeps it down. A kubelet's pods are stopped too. */
  stop(name: string): Promise<void>;
  /**
   * Deletes the data of a stopped instance, so that a later instance with the same name starts empty. Outside
   * containers, a node's hostPath files are deleted only together with `localVolumes`, which may be empty.
   */
  erase(name: string, localVolumes?: readonly string[]): Promise<void>;
  /**
   * Starts a new or stopped instance. With containers it only undoes `stop`, and never creates a container.
   */
  start(name: string): Promise<void>;
}
