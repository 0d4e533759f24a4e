import type { ValidatingAdmissionPolicy } from '@kubelab/api';
import type { AdmissionOptions } from '../admission/contract.js';
import { typeWarnings } from '../admission/dynamic/type-warnings.js';
import { admissionPolicyKind } from '../admission/kinds.js';
import type { ApiObjects } from './api-objects.js';
import { applyStatus } from './apply-status.js';
import { CacheController, type CacheControllerDependencies } from './cache-controller.js';

/**
 * Type-checks the CEL expressions of each new generation of a ValidatingAdmissionPolicy, and writes the
 * result to its status. The result depends only on the content of the store, so all apiservers write the same
 * status.
 */
export function policyStatusController(
  dependencies: CacheControllerDependencies,
  apiObjects: ApiObjects,
  kindLookup: Pick<AdmissionOptions, 'customKind' | 'groupVersions'>,
): CacheController {
  const typeCheckPolicy = (policy: ValidatingAdmissionPolicy) => {
    const { name, generation: observedGeneration = 1 } = policy.metadata;
    const expressionWarnings = typeWarnings(policy, kindLookup);
    // Sending an empty list also removes the warnings that another manager owns.
    const hadWarnings = policy.status?.typeChecking?.expressionWarnings !== undefined;
    const typeChecking = expressionWarnings.length === 0 && !hadWarnings ? {} : { expressionWarnings };
    return applyStatus(
      { world: dependencies.world, apiObjects },
      'validatingadmissionpolicy-status',
      { kind: admissionPolicyKind, name },
      { observedGeneration, typeChecking },
    );
  };
  const run = async () => {
    for (const { object } of dependencies.storage.cache(admissionPolicyKind).all()) {
      const policy = object as ValidatingAdmissionPolicy;
      const { observedGeneration = 0 } = policy.status ?? {};
      if ((policy.metadata.generation ?? 1) > observedGeneration) await typeCheckPolicy(policy);
    }
  };
  return new CacheController(dependencies, { name: 'policies', kinds: [admissionPolicyKind], run });
}
