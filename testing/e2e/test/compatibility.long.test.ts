// Checks that commands still behave as recorded for earlier releases. A "fact" is one recorded property of a
// command's result, such as its exit code or a JSON field. See testing/e2e/fixtures/compatibility/README.md.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { IncidentSummary } from '@kubelab/history/incidents';
import t, { type Test } from 'tap';
import { isBriefRun } from '../src/brief.js';
import { root, type TestCluster } from '../src/cluster.js';
import { compatibilityCalls } from '../src/compatibility/calls.js';
import { findLostFacts } from '../src/compatibility/facts.js';
import { readRecordedFacts } from '../src/compatibility/record.js';
import { withSession } from '../src/compatibility/session.js';
import { until } from '../src/run.js';

await withSession(root, async ({ cluster, observe }) => {
  await t.test('released exit codes, routes, JSON fields and values are unchanged', async (t) => {
    const factsByCommand = readRecordedFacts('observed.json');
    for (const call of compatibilityCalls.filter(({ isSlow }) => !(isSlow && isBriefRun))) {
      const expectedFacts = factsByCommand[call.line];
      t.strictSame(findLostFacts(expectedFacts, await observe(call, expectedFacts)), [], call.line);
    }
  });
  await t.test('only the Kubernetes API shows a Secret value that appears in a runtime error', (t) =>
    checkRedaction(t, cluster),
  );
  await t.test("a name is looked up in the context's namespace, then in default", (t) =>
    checkNamespaceFallback(t, cluster),
  );
});

async function checkRedaction(t: Test, cluster: TestCluster): Promise<void> {
  // The first test has applied the Deployment "broken". It fails with an error message that contains this
  // Secret value.
  const secretValue = 'planted-zebra';
  const podsJson = await cluster.kubelab('kubectl', 'get', 'pods', '-l', 'app=broken', '-o', 'json');
  t.match(podsJson, secretValue);
  const pod = `pod/${JSON.parse(podsJson).items[0].metadata.name}`;
  const reportPath = join(cluster.dataDirectory, 'incident.html');
  // A stalled component may have caused an earlier incident.
  const incidents: IncidentSummary[] = JSON.parse(await cluster.kubelab('incidents', '-o', 'json'));
  const incident = incidents.find((summary) => JSON.stringify(summary).includes('broken'));
  await cluster.kubelab('incidents', String(incident?.id), '--all', '--save', reportPath);
  const outputs = {
    why: (await cluster.kubelabResult('why', 'deployment/broken')).stdout,
    'saved incident': readFileSync(reportPath, 'utf8'),
    'changes and spans': await cluster.kubelab('trace', pod, '-o', 'json'),
    logs: await cluster.kubelab('logs', '--grep', 'broken|zebra'),
  };
  for (const [name, output] of Object.entries(outputs)) {
    t.match(output, 'broken', `${name} covers the workload`);
    t.notMatch(output, secretValue, name);
  }
  // "(not kept)" is the placeholder for redacted text.
  t.match(outputs.why, 'server (not kept)');
}

async function checkNamespaceFallback(t: Test, cluster: TestCluster): Promise<void> {
  const kubectl = cluster.kubelab.bind(cluster, 'kubectl');
  const exitCodeOf = async (line: string) => (await cluster.kubelabResult(...line.split(' '))).code;
  await kubectl('config', 'set-context', '--current', '--namespace=kube-public');
  for (const line of ['trace service/kubernetes', 'why web', 'services web']) {
    t.match(await cluster.kubelabResult(...line.split(' ')), { code: 0, stderr: /namespace default/ }, line);
  }
  t.equal(await exitCodeOf('why service/web -n kube-public'), 1, 'an explicit namespace has no fallback');
  await kubectl('create', 'service', 'clusterip', 'web', '--tcp=8080');
  t.equal(await exitCodeOf('services web'), 1, "the context's namespace comes first");
  await kubectl('delete', 'service', 'web');
  const isDeleted = async () => (await exitCodeOf('why service/web')) === 1;
  await t.resolves(
    until('history-0 has the Service', isDeleted, { timeoutMs: 30_000 }),
    "the context's namespace comes first even for a deleted object",
  );
}
