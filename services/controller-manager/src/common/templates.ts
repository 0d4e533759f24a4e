import { equalWhenStored, type PodTemplateSpec } from '@kubelab/api';

/**
 * Compares two pod templates, ignoring differences in how empty values are represented. Otherwise a template
 * that an earlier kubelab release stored would trigger a rollout.
 */
export function isSameTemplate(a: PodTemplateSpec | undefined, b: PodTemplateSpec | undefined): boolean {
  return equalWhenStored('io.k8s.api.core.v1.PodTemplateSpec', a, b);
}
