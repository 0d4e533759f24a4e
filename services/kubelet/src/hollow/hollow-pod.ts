import type { Container, Pod } from '@kubelab/api';
import {
  type Annotations,
  hollowDomain,
  missingImagesAnnotation,
  readHollowSetting,
  readyDelayMsOf,
} from '../runtime/hollow/lifecycle.js';
import { annotationsWithRules, type ParsedRule } from './pod-rules.js';

const defaultRunDuration = '1s';

/**
 * Prepares a pod for a hollow node, which simulates containers as the pod's `hollow.kubelab.dev/*`
 * annotations specify. Removes everything that needs a disk, process or network (volumes, environment, hooks,
 * probes) and the RuntimeClass, because hollow nodes have no runtime handlers. Adds the annotations from
 * matching `rules` (behaviour that is configured in a ConfigMap), and a default `run-duration` for containers
 * that are meant to exit. The `ready` and `ready-delay` annotations become a readiness probe, whose result
 * the runtime simulates. Pure.
 */
export function toHollowPod(pod: Pod, rules: readonly ParsedRule[]): Pod {
  const { spec } = pod;
  if (spec === undefined) return pod;
  const annotations = annotationsWithRules(pod, rules);
  const setDefaultRunDuration = (name: string) => {
    if (readHollowSetting(annotations, 'run-duration', name) === undefined)
      annotations[`${name}.${hollowDomain}/run-duration`] = defaultRunDuration;
  };
  for (const container of spec.initContainers ?? [])
    if (container.restartPolicy !== 'Always') setDefaultRunDuration(container.name);
  if ((spec.restartPolicy ?? 'Always') !== 'Always')
    for (const container of spec.containers) setDefaultRunDuration(container.name);
  const containersWithPullFailure = [...(spec.initContainers ?? []), ...spec.containers].filter(({ name }) =>
    pullFails(annotations, name),
  );
  if (containersWithPullFailure.length > 0)
    annotations[missingImagesAnnotation] = containersWithPullFailure.map(({ image }) => image).join(' ');
  const { volumes: _volumes, runtimeClassName: _runtimeClass, ...remainingSpec } = spec;
  const strip = (container: Container) => stripContainer(container, annotations);
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations },
    spec: {
      ...remainingSpec,
      containers: spec.containers.map(strip),
      ...(spec.initContainers === undefined ? {} : { initContainers: spec.initContainers.map(strip) }),
    },
  };
}

function pullFails(annotations: Annotations, container: string): boolean {
  return readHollowSetting(annotations, 'image-pull-fails', container) === 'true';
}

function stripContainer(container: Container, annotations: Readonly<Record<string, string>>): Container {
  const { name, image, restartPolicy, restartPolicyRules, resources, resizePolicy } = container;
  // A hollow node has every image, so only the policy Always leads to a pull that can fail.
  const imagePullPolicy = pullFails(annotations, name) ? 'Always' : container.imagePullPolicy;
  const hasReadyDelay = readyDelayMsOf(annotations, name) > 0;
  return {
    name,
    ...(image === undefined ? {} : { image }),
    ...(imagePullPolicy === undefined ? {} : { imagePullPolicy }),
    ...(restartPolicy === undefined ? {} : { restartPolicy }),
    ...(restartPolicyRules === undefined ? {} : { restartPolicyRules }),
    ...(resources === undefined ? {} : { resources }),
    ...(resizePolicy === undefined ? {} : { resizePolicy }),
    ...(hasReadyDelay
      ? { readinessProbe: { exec: { command: ['ready'] }, periodSeconds: 1, failureThreshold: 1 } }
      : {}),
  };
}
