import { deepEqual, getField, type Pod, podKind, type RuntimeClass, statusErrors } from '@kubelab/api';
import { Lookup } from '../../storage/lookup.js';
import type { AdmissionPlugin, PluginParts } from '../contract.js';
import { runtimeClassKind } from '../kinds.js';
import { shownName } from '../shown-name.js';

/** Copies the overhead, node selector and tolerations of the RuntimeClass into the pod (KEP-688, KEP-894). */
export function runtimeClass({ storage }: PluginParts): AdmissionPlugin {
  const lookup = new Lookup(storage);
  return {
    name: 'RuntimeClass',
    kinds: [podKind],
    operations: ['CREATE'],
    admit: async ({ kind, object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as Pod;
      if (spec === undefined) return;
      const refuse = (why: string) => statusErrors.forbidden(kind, shownName(metadata), why);
      const name = spec.runtimeClassName ?? '';
      if (name === '') {
        if (spec.overhead !== undefined)
          throw refuse('pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead');
        return;
      }
      const found = await lookup.get<RuntimeClass>(runtimeClassKind, '', name);
      if (found === undefined) throw refuse(`pod rejected: RuntimeClass "${name}" not found`);
      const overhead = found.overhead?.podFixed;
      if (spec.overhead !== undefined && !deepEqual(spec.overhead, overhead))
        throw refuse('pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead');
      if (overhead !== undefined) spec.overhead = { ...overhead };
      const { nodeSelector = {}, tolerations = [] } = found.scheduling ?? {};
      for (const [key, value] of Object.entries(nodeSelector)) {
        const own = getField(spec.nodeSelector, key);
        if (own !== undefined && own !== value)
          throw refuse(
            `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${own}`,
          );
      }
      if (Object.keys(nodeSelector).length > 0) spec.nodeSelector = { ...spec.nodeSelector, ...nodeSelector };
      const before = spec.tolerations ?? [];
      const added = tolerations.filter((toleration) => !before.some((own) => deepEqual(own, toleration)));
      if (added.length > 0) spec.tolerations = [...before, ...added];
    },
  };
}
