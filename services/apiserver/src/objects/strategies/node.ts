import type { Node } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

export const nodeStrategy: Strategy = {
  keepsStatus: true,
  defaultStatus: ({ status }: Node) => {
    if (status?.capacity !== undefined && Object.keys(status.allocatable ?? {}).length === 0)
      status.allocatable = { ...status.capacity };
  },
};
