import type { APIService } from '@kubelab/api';
import type { Strategy } from '../objects/strategy.js';
import { availableLocally, withAvailability } from './availability.js';

/** Marks an APIService without a Service as available when it is created, which saves a status update. */
export const apiServiceStrategy: Strategy = {
  prepareCreate: (object) => {
    const { spec, metadata } = object as APIService;
    if (spec?.service !== undefined) return;
    const conditions = withAvailability(
      object as APIService,
      availableLocally,
      Date.parse(metadata.creationTimestamp ?? ''),
    );
    Reflect.set(object, 'status', { conditions });
  },
};
