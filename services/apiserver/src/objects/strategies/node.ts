import type { Node } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/**
 * Unlike other kinds, a Node keeps the status that it is created with. `status.allocatable` defaults to
 * `status.capacity`.
 */
export const nodeStrategy: Strategy = {
  keepsStatusOnCreate: true,
  applyStatusDefaults: ({ status }: Node) => {
    if (status?.capacity !== undefined && Object.keys(status.allocatable ?? {}).length === 0)
      status.allocatable = { ...status.capacity };
  },
};
