import type { Operation } from '../contract.js';
import { authOperations } from './auth.js';
import { jobOperations } from './jobs.js';
import { nodeOperations } from './nodes.js';
import { ownershipOperations } from './ownership.js';
import { podOperations } from './pods.js';
import { serviceOperations } from './services.js';
import { volumeOperations } from './volumes.js';
import { workloadOperations } from './workloads.js';

/** The catalogue of the fault search. */
export const operations: readonly Operation[] = [
  ...workloadOperations,
  ...jobOperations,
  ...podOperations,
  ...serviceOperations,
  ...volumeOperations,
  ...nodeOperations,
  ...ownershipOperations,
  ...authOperations,
];
