import { checkEscalation } from '../../auth/escalation.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';

/**
 * Prevents users from granting RBAC permissions that they do not hold. Kubernetes has this check in its RBAC
 * registry instead of an admission plugin.
 */
export function roleEscalation({ authorizer }: PluginDependencies): AdmissionPlugin {
  return {
    name: 'RoleEscalation',
    authorizeWrite: ({ scope, kind, object, old }) => checkEscalation(authorizer, scope, kind, object, old),
  };
}
