import type { Scenario } from '../../contract.js';
import { identityScenarios } from './identities.js';
import { namespaceScenarios } from './namespaces.js';
import { nodeScenarios } from './nodes.js';
import { serviceScenarios } from './services.js';
import { volumeScenarios } from './volumes.js';

export const clusterScenarios: readonly Scenario[] = [
  ...serviceScenarios,
  ...volumeScenarios,
  ...nodeScenarios,
  ...namespaceScenarios,
  ...identityScenarios,
];
