import { ApiError, type KindInfo, type KubeObject } from '@kubelab/api';
import type { Session } from '../session.js';
import type { Target } from '../targets.js';

/** Lists objects that add to a description. A user who may not read them gets a warning instead. */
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
