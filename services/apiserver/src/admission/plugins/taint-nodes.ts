import { isObject, nodeKind } from '@kubelab/api';
import type { AdmissionPlugin } from '../contract.js';

const notReadyTaintKey = 'node.kubernetes.io/not-ready';

/**
 * Taints new nodes, so that no pods are scheduled to them before their kubelet reports that they are ready.
 */
export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  kinds: [nodeKind],
  operations: ['CREATE'],
  admit: ({ object }) => {
    const spec = isObject(object.spec) ? object.spec : {};
    const taints = Array.isArray(spec.taints) ? spec.taints : [];
    if (
      !taints.some(
        (taint) => isObject(taint) && taint.key === notReadyTaintKey && taint.effect === 'NoSchedule',
      )
    )
      taints.push({ key: notReadyTaintKey, effect: 'NoSchedule' });
    object.spec = { ...spec, taints };
  },
};
