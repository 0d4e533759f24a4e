/**
 * A cluster that the user builds one component at a time (docs/start/by-hand.md).
 *
 * It has no supervisor. cluster.json lists the components that have been added, so other commands and the
 * dashboard know exactly these. Everything else is observed again by each command: a component runs if a
 * process of its program uses its certificate, whoever started that process.
 */
import type { ComponentKind } from '@kubelab/supervisor/cluster';

export interface Facts {
  /** All components that the cluster can have, in the order of their kinds. */
  readonly components: readonly ComponentFacts[];
  /** A defect of the CA or of the `admin` certificate, which prevents connecting to any component. */
  readonly operatorDefect?: string | undefined;
  /** Undefined if no apiserver responds. */
  readonly objects?: ObjectFacts | undefined;
}

/** Deployments and pods are those of the namespace `default`. */
export interface ObjectFacts {
  readonly hasDeployment: boolean;
  readonly hasNode: boolean;
  readonly hasBoundPod: boolean;
}

export interface ComponentFacts {
  readonly name: string;
  readonly kind: ComponentKind;
  /** cluster.json lists it. */
  readonly isAdded: boolean;
  /** An etcd member that has been added but not yet promoted. */
  readonly isLearner: boolean;
  /** The folder of static pods has its manifest. */
  readonly isStatic: boolean;
  /** Undefined: it does not run. */
  readonly pid?: number | undefined;
  /** Undefined if the component is not running or does not respond. */
  readonly answer?: Reply | undefined;
  readonly certificateDefect?: string | undefined;
  /** A port of the component that another program is using. */
  readonly takenPort?: number | undefined;
  /** The component's last line on standard error, if it has exited. */
  readonly lastError?: string | undefined;
}

export interface Reply {
  readonly ready: boolean;
  readonly role: string;
}
