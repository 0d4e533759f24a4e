import type { Container, PodSpec } from '@kubelab/api';
import type { Behaviour } from './behaviour.js';
import { scriptContainer, TestPod } from './harness.js';

/** Expects the process runtime to refuse a pod with these fields, and to name `setting` in an Event. */
export function refusedByProcess(
  setting: string,
  container: Partial<Container>,
  spec: Partial<PodSpec> = {},
): Pick<Behaviour, 'rejectedBy' | 'createRejectedPod'> {
  return {
    rejectedBy: { process: new RegExp(`the process runtime cannot enforce ${setting};`) },
    createRejectedPod: (node, name) =>
      TestPod.create(node, name, { ...spec, containers: [scriptContainer('true', container)] }),
  };
}
