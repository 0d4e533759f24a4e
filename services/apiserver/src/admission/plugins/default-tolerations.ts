import { type Pod, podKind, type Toleration } from '@kubelab/api';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';

/**
 * Admission plugin that gives pods tolerations for the not-ready and unreachable taints. It also runs for
 * updates, because an applied list of tolerations replaces the stored list, including the default
 * tolerations.
 */
export function defaultTolerationSeconds(dependencies: PluginDependencies): AdmissionPlugin {
  const secondsByTaint = new Map([
    ['node.kubernetes.io/not-ready', dependencies.defaultTolerationSeconds],
    [
      'node.kubernetes.io/unreachable',
      dependencies.unreachableTolerationSeconds ?? dependencies.defaultTolerationSeconds,
    ],
  ]);
  return {
    name: 'DefaultTolerationSeconds',
    kinds: [podKind],
    admit: ({ object, subresource }) => {
      if (subresource !== '') return;
      const { spec } = object as Pod;
      if (spec === undefined) return;
      const tolerations = spec.tolerations ?? [];
      for (const [key, tolerationSeconds] of secondsByTaint) {
        if (tolerations.some((toleration) => toleratesEviction(toleration, key))) continue;
        tolerations.push({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds });
      }
      spec.tolerations = tolerations;
    },
  };
}

function toleratesEviction(toleration: Toleration, key: string): boolean {
  const keyMatches = toleration.key === key || (toleration.key ?? '') === '';
  return keyMatches && (toleration.effect === 'NoExecute' || (toleration.effect ?? '') === '');
}
