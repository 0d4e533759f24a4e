import { labelValueDetails, qualifiedNameDetails, quantityValue } from '@kubelab/api';
import { parseTaint } from '@kubelab/kubelet';
import type { NodeSettings } from '@kubelab/topology';

const zoneLabel = 'topology.kubernetes.io/zone';
/** A smaller memory size most likely means that the user forgot the unit. */
const memoryBytesMin = 2 ** 20;

/** The settings of a node as users write them. */
export interface NodeSettingsInput {
  readonly cpu?: string | undefined;
  readonly memory?: string | undefined;
  readonly zone?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly taints?: readonly string[] | undefined;
}

/** Validates the settings. `createError` creates the error for an invalid field. */
export function validateNodeSettings(
  { cpu, memory, zone, labels = {}, taints = [] }: NodeSettingsInput,
  createError: (field: keyof NodeSettingsInput, reason: string) => Error,
): NodeSettings {
  if (cpu !== undefined && quantityValue(cpu) < 0.001)
    throw createError('cpu', `'${cpu}' is not a valid CPU quantity; use a value such as 2 or 500m`);
  if (memory !== undefined && quantityValue(memory) < memoryBytesMin)
    throw createError(
      'memory',
      `'${memory}' is not a valid memory quantity of at least 1Mi; use a value such as 4Gi or 512Mi`,
    );
  const [zoneProblem] = labelValueDetails(zone ?? '');
  if (zoneProblem !== undefined) throw createError('zone', `'${zone}': ${zoneProblem}`);
  for (const [key, value] of Object.entries(labels)) {
    const [problem] = [...qualifiedNameDetails(key), ...labelValueDetails(value)];
    if (problem !== undefined) throw createError('labels', `'${key}=${value}': ${problem}`);
    if (key === 'kubernetes.io/hostname') throw createError('labels', `${key} is always the node's name`);
  }
  const seenTaints = new Set<string>();
  for (const text of taints) {
    const taint = parseTaint(text);
    if (typeof taint === 'string') throw createError('taints', taint);
    if (seenTaints.has(`${taint.key}:${taint.effect}`))
      throw createError('taints', `two taints have the key ${taint.key} and the effect ${taint.effect}`);
    seenTaints.add(`${taint.key}:${taint.effect}`);
  }
  const allLabels = zone === undefined ? labels : { ...labels, [zoneLabel]: zone };
  return {
    ...(cpu === undefined ? {} : { cpu }),
    ...(memory === undefined ? {} : { memory }),
    ...(Object.keys(allLabels).length === 0 ? {} : { labels: allLabels }),
    ...(taints.length === 0 ? {} : { taints }),
  };
}
