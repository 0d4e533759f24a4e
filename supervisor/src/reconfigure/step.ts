import type { WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import type { InstanceDriver } from '../control/reconfigure-contract.js';

/**
 * One step of adding, removing or replacing a component. A step must be idempotent, because it runs again
 * after an error and after a restart of the supervisor.
 */
export interface Step {
  /** The description that the user sees. */
  readonly text: string;
  /**
   * Returns undefined when the step is done. Otherwise returns what the step is waiting for, and the caller
   * retries.
   */
  run(): Promise<string | undefined>;
}

/** The dependencies that the steps need to change the component instance called `name`. */
export interface StepDependencies {
  readonly name: string;
  readonly context: WireContext;
  readonly tls: TlsMaterial;
  /** Starts, stops and erases instances, as processes or as containers. */
  readonly driver: InstanceDriver;
  /** Returns the current topology. */
  cluster(): ClusterOptions;
  /** Whether the user requested the removal with --force. */
  isForced(): boolean;
  /** Whether the user has agreed to lose the node's local volumes. */
  deletesVolumes(): boolean;
}
