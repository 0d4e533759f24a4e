import { readFileSync } from 'node:fs';
import { newestVersion, versionText } from '@kubelab/api';
import { Connection } from '@kubelab/e2e/connection';
import { startCluster } from 'kubelab';
import t from 'tap';
import { allChecks } from '../src/areas/index.js';
import { detectClusterFacts } from '../src/needs.js';
import { findOutcome, findRegressions, parseRecord } from '../src/record.js';
import { runConformanceChecks } from '../src/run.js';

const recordedOutcomes = parseRecord(readFileSync(new URL('../../record.json', import.meta.url), 'utf8'));

t.test('conformance checks that need no nodes have the results recorded in record.json', async (t) => {
  const cluster = await startCluster({ kubernetesVersion: versionText(newestVersion) });
  t.teardown(() => cluster.stop());
  const connection = await Connection.open(cluster.kubeconfig.path);
  t.teardown(() => connection.close());
  const apiChecks = allChecks.filter(({ needs }) => needs.every((need) => need === 'webhooks'));
  const facts = await detectClusterFacts(connection, { slow: false });
  const outcomes = await runConformanceChecks(connection, facts, apiChecks, {
    jobs: 4,
    runId: 'test',
    report: () => undefined,
    isKnownFailure: () => true, // No check gets a second try.
  });
  t.ok(outcomes.length > 100, 'more than 100 checks ran');
  t.strictSame(
    findRegressions(recordedOutcomes, outcomes),
    [],
    'every check that is recorded as passing still passes',
  );
  // If a check for a later Kubernetes version fails, its state is 'not applicable' and not 'fails'.
  const newlyInapplicable = outcomes.filter(
    (outcome) =>
      outcome.state === 'not applicable' && findOutcome(recordedOutcomes, outcome)?.state !== outcome.state,
  );
  t.strictSame(newlyInapplicable, [], 'no check for a later Kubernetes version has stopped passing');
});
