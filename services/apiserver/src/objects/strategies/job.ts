import { generatedJobLabels, type Job } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/**
 * Generates a new Job's selector and pod labels from its UID, unless manualSelector is set. Both the
 * batch.kubernetes.io labels and their legacy unprefixed forms are written.
 */
export const jobStrategy: Strategy = {
  prepareCreate: (object) => {
    const { metadata, spec } = object as Job;
    if (spec === undefined || spec.manualSelector === true || spec.template === undefined) return;
    const { uid = '' } = metadata;
    const labels = { ...generatedJobLabels(metadata), ...spec.template.metadata?.labels };
    const hasExplicitLabels =
      metadata.labels !== spec.template.metadata?.labels && Object.keys(metadata.labels ?? {}).length > 0;
    spec.template.metadata = Object.assign({}, spec.template.metadata, { labels });
    // A Job without labels inherits the labels of its pod template.
    if (!hasExplicitLabels) metadata.labels = { ...labels };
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
