import { generatedJobLabels, type Job } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/**
 * A job selects its pods by its own uid, unless manualSelector is set. The labels without a prefix are older
 * than those of batch.kubernetes.io and are still written.
 */
export const jobStrategy: Strategy = {
  prepareCreate: (object) => {
    const { metadata, spec } = object as Job;
    if (spec === undefined || spec.manualSelector === true || spec.template === undefined) return;
    const { uid = '' } = metadata;
    const labels = { ...generatedJobLabels(metadata), ...spec.template.metadata?.labels };
    const hasOwnLabels =
      metadata.labels !== spec.template.metadata?.labels && Object.keys(metadata.labels ?? {}).length > 0;
    spec.template.metadata = Object.assign({}, spec.template.metadata, { labels });
    // A job without labels gets those of its pods.
    if (!hasOwnLabels) metadata.labels = { ...labels };
    spec.selector = {
      ...spec.selector,
      matchLabels: { 'batch.kubernetes.io/controller-uid': uid, ...spec.selector?.matchLabels },
    };
  },
  defaultPropagation: 'Orphan',
  defaultPropagationWarning:
    'child pods are preserved by default when jobs are deleted; ' +
    'set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning',
};
