import type { Node } from '@kubelab/api';
import { parseTaint } from '@kubelab/kubelet';
import type { NodeSettings } from '@kubelab/topology';

/**
 * The annotation that lists the labels and taints that came from the node's kubelab settings. Only these may
 * be removed later.
 */
const managedKeysAnnotation = 'kubelab.dev/given';

/**
 * Returns the merge patch that gives a Node the labels and taints of its settings. Returns undefined if there
 * are none to set or remove.
 */
export function labelsAndTaintsPatch(
  { metadata, spec }: Node,
  settings: NodeSettings = {},
): object | undefined {
  const { labels = {}, taints: taintTexts = [] } = settings;
  // `parseTaint` returns an error message for an invalid taint. Such taints are skipped.
  const taints = taintTexts.map(parseTaint).filter((taint) => typeof taint !== 'string');
  const previousKeys = metadata.annotations?.[managedKeysAnnotation]?.split(',') ?? [];
  const managedKeys = [...Object.keys(labels), ...taints.map(({ key, effect }) => `${key}:${effect}`)];
  if (previousKeys.length + managedKeys.length === 0) return undefined;
  const otherTaints = spec?.taints?.filter(
    ({ key, effect }) => ![...previousKeys, ...managedKeys].includes(`${key}:${effect}`),
  );
  // Keys with a colon are taints (`KEY:EFFECT`). In a merge patch, null deletes a label.
  const labelDeletions = Object.fromEntries(
    previousKeys.filter((key) => !key.includes(':')).map((key) => [key, null]),
  );
  return {
    metadata: {
      resourceVersion: metadata.resourceVersion,
      labels: { ...labelDeletions, ...labels },
      annotations: { [managedKeysAnnotation]: managedKeys.length === 0 ? null : managedKeys.join(',') },
    },
    spec: { taints: [...(otherTaints ?? []), ...taints] },
  };
}
