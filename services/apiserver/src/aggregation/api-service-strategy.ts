import type { APIService } from '@kubelab/api';
import type { Strategy } from '../objects/strategy.js';
import { local, withAvailability } from './availability.js';

/** An APIService without a Service is available as soon as it exists, so this saves a second write. */
export const apiServiceStrategy: Strategy = {
  prepareCreate: (object) => {
    const { spec, metadata } = object as APIService;
    if (spec?.service !== undefined) return;
    const conditions = withAvailability(
      object as APIService,
      local,
      Date.parse(metadata.creationTimestamp ?? ''),
    );
    Reflect.set(object, 'status', { conditions });
  },
};
