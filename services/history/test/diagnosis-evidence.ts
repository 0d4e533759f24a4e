import type { KubeObject } from '@kubelab/api';
import type { Evidence, Objects } from '../src/diagnosis/contract.js';
import { noPast } from '../src/diagnosis/evidence.js';

/** Returns evidence that consists of these objects, and of `more`. */
export function evidenceOf(objects: readonly KubeObject[], more: Partial<Evidence> = {}): Evidence {
  return {
    ...noPast,
    nowMs: 0,
    list: async <Kind extends keyof Objects>(kind: Kind) =>
      objects.filter((object) => object.kind === kind) as Objects[Kind][],
    redactOutput: async (_pod, text) => text,
    secretType: async () => undefined,
    ...more,
  };
}
