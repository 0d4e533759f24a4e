import { ApiError, type KindInfo, type KubeObject } from '@kubelab/api';
import type { Session } from '../session.js';
import type { Target } from '../targets.js';

/**
 * Lists related objects that `kubectl describe` shows, such as a node's pods. If the request is forbidden,
 * prints a warning and returns an empty list.
 */
export async function listRelated<T extends KubeObject>(
  session: Session,
  kind: KindInfo,
  options: Omit<Target, 'kind' | 'name'>,
): Promise<T[]> {
  try {
    return (await session.client.for<T>(kind).list(options)).items;
  } catch (error) {
    if (!(error instanceof ApiError && error.reason === 'Forbidden')) throw error;
    session.warn(`Warning: the description is incomplete: ${error.message}`);
    return [];
  }
}
