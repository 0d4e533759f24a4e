import { deepEqual, isObject, type KubeObject, templateGenerationAnnotation } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

const templateOf = ({ spec }: KubeObject): unknown => (isObject(spec) ? spec.template : undefined);

function templateGenerationOf({ metadata }: KubeObject): number {
  const generation = Number(metadata.annotations?.[templateGenerationAnnotation]);
  return Number.isSafeInteger(generation) ? generation : 0;
}

function setTemplateGeneration({ metadata }: KubeObject, generation: number): void {
  metadata.annotations = { ...metadata.annotations, [templateGenerationAnnotation]: String(generation) };
}

/**
 * Increments a DaemonSet's template generation annotation whenever its pod template changes. A DaemonSet
 * stored without the annotation gets it at the next template change.
 */
export const daemonSetStrategy: Strategy = {
  applyCreateDefaults: (object) => setTemplateGeneration(object, Math.max(1, templateGenerationOf(object))),
  prepareUpdate: (object, old) => {
    const generation = templateGenerationOf(old) + (deepEqual(templateOf(object), templateOf(old)) ? 0 : 1);
    if (generation !== templateGenerationOf(object)) setTemplateGeneration(object, generation);
  },
};
