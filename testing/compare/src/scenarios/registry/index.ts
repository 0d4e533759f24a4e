import type { Scenario } from '../../contract.js';
import { crdScenarios } from './definitions.js';
import { storedScenarios } from './stored.js';
import { verbScenarios } from './verbs.js';

/** Scenarios for the API behaviour that all kinds share, and for CRDs. */
export const registryScenarios: readonly Scenario[] = [...verbScenarios, ...crdScenarios, ...storedScenarios];
