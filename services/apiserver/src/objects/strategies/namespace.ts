import { isObject, type Namespace } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/**
 * A deleted namespace stays Terminating until the namespace controller has deleted its content and removed
 * `kubernetes` from spec.finalizers.
 */
export const namespaceStrategy: Strategy = {
  prepareCreate: ({ metadata, spec }) => {
    // Sets the label here, because a generated name is not known yet when the defaults are applied.
    metadata.labels = { ...metadata.labels, 'kubernetes.io/metadata.name': metadata.name };
    if (!isObject(spec)) return;
    const finalizers: unknown[] = Array.isArray(spec.finalizers) ? spec.finalizers : [];
    if (!finalizers.includes('kubernetes')) spec.finalizers = [...finalizers, 'kubernetes'];
  },
  applyStatusDefaults: (namespace: Namespace) => {
    namespace.status = { ...namespace.status, phase: namespace.status?.phase || 'Active' };
  },
  prepareUpdate: (object, old, subresource) => {
    if (subresource === 'finalize') return;
    if (isObject(object.spec) && isObject(old.spec)) object.spec.finalizers = old.spec.finalizers;
  },
  decideDelete: (object) => {
    const finalizers =
      isObject(object.spec) && Array.isArray(object.spec.finalizers) ? object.spec.finalizers : [];
    return { graceSeconds: 0, isRemovalBlocked: finalizers.length > 0 };
  },
  markDeleted: (object) => {
    object.status = { ...(isObject(object.status) ? object.status : {}), phase: 'Terminating' };
  },
};
