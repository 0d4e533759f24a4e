import type { KubeObject } from '@kubelab/api';

/** Returns the name for a refusal. During mutating admission, a generated name has only its prefix. */
export function shownName({ name, generateName = '' }: KubeObject['metadata']): string {
  return name || generateName || 'Unknown';
}
