import { type Pod, podKind, servesKind } from '@kubelab/api';
import type { Controller } from '../../controller.js';
import { resourceClaimKind, resourceSliceKind, taintRuleKind } from '../../kinds.js';
import { evictFromDevices } from './device-evictions.js';

/**
 * Deletes the pods whose devices have a NoExecute taint (KEP-5055). Any change triggers a check of all
 * devices, so the work queue has a single key.
 */
export const deviceTaintController: Controller = {
  name: 'device-taint-eviction',
  feature: 'DRADeviceTaints',
  workers: 1,
  start: (context, queue) => {
    const enqueue = () => queue.add('devices');
    for (const kind of [resourceClaimKind, resourceSliceKind, taintRuleKind])
      if (servesKind(context.world, kind))
        context.informer(kind).addHandlers({ changed: enqueue, deleted: enqueue });
    context.informer<Pod>(podKind).addHandlers({ changed: ({ spec }) => spec?.resourceClaims && enqueue() });
    return (_key, callContext) => evictFromDevices(context, callContext);
  },
};
