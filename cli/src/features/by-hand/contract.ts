/**
 * The observed state of a by-hand cluster, which the user builds one component at a time
 * (docs/start/by-hand.md).
 *
 * Such a cluster has no supervisor. cluster.json records only which components were added. Each command
 * inspects the machine for everything else: a component counts as running if some process runs its program
 * with its certificate.
 */
import type { ComponentKind } from '@kubelab/supervisor/cluster';

export interface ClusterFacts {
  /** All components that the cluster can have, in the order of their kinds. */
  readonly components: readonly ComponentFacts[];
  /** A defect of the CA or of the `admin` certificate, which prevents connecting to any component. */
  readonly adminCertDefect?: string | undefined;
  /** Undefined if no apiserver responds. */
  readonly objects?: ObjectFacts | undefined;
}

/** Which API objects of the tutorial exist. Only Deployments and pods in the `default` namespace count. */
export interface ObjectFacts {
  readonly hasDeployment: boolean;
  readonly hasNode: boolean;
  readonly hasBoundPod: boolean;
}

export interface ComponentFacts {
  readonly name: string;
  readonly kind: ComponentKind;
  /** Whether the component is listed in cluster.json. */
  readonly isAdded: boolean;
  /** An etcd member that has been added but not yet promoted. */
  readonly isLearner: boolean;
  /** Whether the component has a static pod manifest. */
  readonly isStaticPod: boolean;
  /** Undefined if the component is not running. */
  readonly pid?: number | undefined;
  /** Undefined if the component is not running or does not respond. */
  readonly status?: ReportedStatus | undefined;
  readonly certificateDefect?: string | undefined;
  /** A port of the component that another program is using. */
  readonly takenPort?: number | undefined;
  /** The component's last line on standard error, if it has exited. */
  readonly lastError?: string | undefined;
}

export interface ReportedStatus {
  readonly ready: boolean;
  readonly role: string;
}
