import type { ControllerDependencies, ControllerOf, ControllerRunContext } from '@kubelab/client';
import type { CloudProvider } from './provider.js';

/**
 * The context that each controller of the cloud-controller-manager receives: the common controller
 * dependencies and the cloud provider.
 */
export interface CloudContext extends ControllerDependencies, ControllerRunContext {
  readonly cloud: CloudProvider;
}

export type CloudController = ControllerOf<CloudContext>;
