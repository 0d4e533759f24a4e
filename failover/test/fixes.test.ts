// Tests the manifest patches that a failed failover test suggests, and their verification with `--try-fixes`.

import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import type { CaseResult, Fixes, TestReport } from '../src/contract.js';
import { applyPatches, buildPatches, withApplicableChanges } from '../src/fixes/patches.js';
import { suggestFixes, tryFixes } from '../src/fixes/trial.js';
import { markdownReport } from '../src/report/markdown.js';
import { diagnoseFixture, failsBetween, makePod, makeWorkload } from './evidence.js';

const web = makeWorkload('web', { readinessProbe: { tcpSocket: { port: 8080 } } });
const deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { template: { spec: web.spec } },
};
const manifests = { namespace: 'default', objects: [deployment] };
const singleReplica = {
  rule: 'recovers',
  workloads: [{ ...web, replicas: 1 }],
  pods: [makePod('web-a')],
  client: failsBetween(10, 70),
} as const;
const failedCases = [
  diagnoseFixture({ ...singleReplica, fault: 'power-off' }),
  diagnoseFixture({ ...singleReplica, fault: 'freeze' }),
];
/**
 * A second problem, a TCP readiness probe that misses a hang, which appears only after the single replica is
 * fixed.
 */
const maskedFailure = diagnoseFixture({
  fault: 'freeze',
  rule: 'recovers',
  workloads: [web],
  client: failsBetween(10, 70, 'timeout', 2),
});
const passedResult = (id: string): CaseResult => ({
  ...maskedFailure,
  id,
  verdict: 'passed',
  causes: undefined,
});
const makeReport = (fixes: Fixes): TestReport => ({
  format: 1,
  strict: true,
  title: 'shop',
  verdict: 'failed',
  notes: [],
  cases: failedCases,
  fixes,
});
const passingCluster = {
  install: async () => {},
  runCase: async (id: string) => passedResult(id),
  progress: () => {},
};

t.test(
  'a problem revealed by one patch adds a second patch, and all cases rerun with the final patches',
  async (t) => {
    const calls: string[] = [];
    let hasTcpProbe = true;
    const fixes = await tryFixes(manifests, failedCases, {
      ...passingCluster,
      install: async (objects) => {
        calls.push(`${valueAt(objects[0], 'spec', 'replicas')} replicas`);
        hasTcpProbe = JSON.stringify(objects).includes('tcpSocket');
      },
      runCase: async (id) => {
        calls.push(id);
        return id === 'freeze' && hasTcpProbe ? maskedFailure : passedResult(id);
      },
    });
    t.equal(calls.join(), '2 replicas,power-off,freeze,2 replicas,freeze,power-off');
    t.match(
      markdownReport(makeReport(fixes)),
      /power-off, freeze.*\(verified\).*only after patching.*\(verified\).*FAILED -> passed/s,
    );
    t.equal(valueAt(deployment, 'spec', 'replicas'), undefined, 'the original is unchanged');
  },
);

t.test('a patch is verified only if all of its cases pass', async (t) => {
  t.match(markdownReport(makeReport(suggestFixes(manifests, failedCases))), '(not tested)');
  const partialFixes = await tryFixes(manifests, failedCases, {
    ...passingCluster,
    runCase: async (id) => (id === 'freeze' ? maskedFailure : passedResult(id)),
  });
  t.match(markdownReport(makeReport(partialFixes)), '(not verified: only power-off passed)');
  const rejectedFixes = await tryFixes(manifests, failedCases, {
    ...passingCluster,
    install: () => Promise.reject(new UsageError('exceeded quota')),
  });
  t.match(markdownReport(makeReport(rejectedFixes)), /\(not tested\).*did not finish: exceeded quota/s);
});

t.test("a patch that adds a replica also raises the autoscaler's minReplicas", async (t) => {
  const spec = { scaleTargetRef: { kind: 'Deployment', name: 'web' }, maxReplicas: 5 };
  const autoscaler = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web' },
    spec,
  };
  const autoscaledManifests = { ...manifests, objects: [deployment, autoscaler] };
  const causes = (failedCases[0]?.causes ?? []).map((cause) =>
    withApplicableChanges(cause, autoscaledManifests),
  );
  t.strictSame(applyPatches(autoscaledManifests, buildPatches(causes, autoscaledManifests))[1]?.spec, {
    ...spec,
    minReplicas: 2,
  });
});

t.test("the application's text is escaped in Markdown", async (t) => {
  const text = markdownReport({ ...makeReport(suggestFixes(manifests, [])), notes: ['<img>\n# [a](b)|'] });
  t.match(text, String.raw`- \<img> \# \[a\](b)\|`);
});
