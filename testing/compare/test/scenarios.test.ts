// Checks the list of scenarios that compare kubelab with Kubernetes.

import { readFileSync } from 'node:fs';
import { controllers } from '@kubelab/controller-manager';
import { plugins } from '@kubelab/scheduler';
import t from 'tap';
import { gateScenarios } from '../src/scenarios/gates/index.js';
import { scenariosByArea } from '../src/scenarios/index.js';

const scenarios = [...Object.values(scenariosByArea).flat(), ...gateScenarios];
/**
 * Controllers and plugins that cannot be compared, because Kubernetes 1.34 lacks them or has a different API
 * for them.
 */
const incomparableNames = [
  'persistentvolumeclaim-unused',
  'podcertificaterequest-cleaner',
  'storage-version-migrator',
  'NodeDeclaredFeatures',
];

t.test('every controller and scheduler plugin is covered by a scenario', async (t) => {
  const coveredNames = new Set(scenarios.flatMap(({ covers = [] }) => covers));
  const componentNames = [...controllers, ...plugins].map(({ name }) => name);
  t.strictSame(
    componentNames.filter((name) => !coveredNames.has(name)),
    incomparableNames,
  );
});

t.test('scenario names are unique', async (t) => {
  t.equal(new Set(scenarios.map(({ name }) => name)).size, scenarios.length);
});

t.test('each intentional divergence has a row in docs/reference/differences.md', async (t) => {
  const differencesDoc = readFileSync(
    new URL('../../../../docs/reference/differences.md', import.meta.url),
    'utf8',
  );
  const divergences = scenarios.flatMap(({ divergence }) => divergence ?? []);
  t.strictSame(
    divergences.filter((divergence) => !differencesDoc.includes(`\n| ${divergence} |`)),
    [],
  );
});
