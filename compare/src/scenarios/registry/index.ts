import type { Scenario } from '../../contract.js';
import { definitionScenarios } from './definitions.js';
import { storedScenarios } from './stored.js';
import { verbScenarios } from './verbs.js';

/** The branches that all kinds share, and those of custom resources. */
export const registryScenarios: readonly Scenario[] = [
  ...verbScenarios,
  ...definitionScenarios,
  ...storedScenarios,
];
