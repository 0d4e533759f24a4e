import { type PodTemplateSpec, sameStored } from '@kubelab/api';

/** Ignores how empty values are spelled, so that a template of an earlier release starts no rollout. */
export function isSameTemplate(a: PodTemplateSpec | undefined, b: PodTemplateSpec | undefined): boolean {
  return sameStored('io.k8s.api.core.v1.PodTemplateSpec', a, b);
}
