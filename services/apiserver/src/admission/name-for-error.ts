import type { KubeObject } from '@kubelab/api';

/**
 * Returns the object name to use in an admission error. Names are generated after mutating admission, so an
 * object may have only its `generateName` prefix.
 */
export function nameForError({ name, generateName = '' }: KubeObject['metadata']): string {
  return name || generateName || 'Unknown';
}
