import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildTraceTree, type SpanRecord } from '@kubelab/telemetry';
import t, { type Test } from 'tap';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';
import { checkSecretIsRedacted } from '../src/secret-redaction.js';

/**
 * `kubelab trace apply` must give one connected trace, from the request until the Service responds. This file
 * also tests the other `kubelab trace` commands. history-0 is the component that stores spans and object
 * revisions.
 */
const cluster = testCluster({ port: 23_443, nodes: 2 });

t.teardown(() => cluster.remove());

/**
 * Processes read the clock separately, so a child span may seem to start up to this much before its parent.
 */
const clockSlackMs = 5;
/** Names of calls that the caller waits for. Their spans must lie within the caller's span. */
const awaitedSpanName = /^(admission|store txn|apply )|^(GET|POST|PUT|PATCH|DELETE) /;

function writeManifest(name: string, replicas: number): string {
  const labels = `{ app: ${name} }`;
  const path = join(cluster.dataDirectory, `${name}.yaml`);
  const text = `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: ${replicas}
  selector: { matchLabels: ${labels} }
  template:
    metadata: { labels: ${labels} }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: echo
          image: kubelab/echo
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 1, initialDelaySeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: ${labels}, ports: [{ port: 80, targetPort: 8080 }] }
`;
  writeFileSync(path, text);
  return path;
}

function parseSpans(stdout: string): SpanRecord[] {
  const spans: SpanRecord[] = JSON.parse(stdout);
  return spans;
}

/**
 * Checks that there is one root, that all parents exist, that times are nested, and that no step is missing
 * between the apply and the first byte that kube-proxy forwards.
 */
function checkConnected(t: Test, spans: readonly SpanRecord[]): void {
  t.equal(new Set(spans.map(({ traceId }) => traceId)).size, 1, 'one trace');
  const { roots, orphans } = buildTraceTree(spans);
  t.equal(roots.length, 1, 'one root');
  const orphanNames = orphans.map(({ span }) => `${span.name} of ${span.instance}`);
  t.strictSame(orphanNames, [], 'every span has its parent');
  const spansById = new Map(spans.map((span) => [span.spanId, span]));
  for (const span of spans) {
    const parent = spansById.get(span.parentSpanId);
    if (parent === undefined) continue;
    const spanDescription = `${span.name} (${span.instance}) below ${parent.name} (${parent.instance})`;
    if (span.endMs < span.startMs) t.fail(`${spanDescription} ends before it begins`);
    if (span.startMs < parent.startMs - clockSlackMs) t.fail(`${spanDescription} begins before its cause`);
    const isAwaited =
      awaitedSpanName.test(span.name) && span.component === parent.component && parent.error === '';
    if (isAwaited && span.endMs > parent.endMs + clockSlackMs)
      t.fail(`${spanDescription} outlasts its caller`);
  }
  // The loop follows the parent links from the first proxied byte up to the root span.
  const ancestors: SpanRecord[] = [];
  for (let ancestor = spans.find(({ name }) => name === 'first proxied byte'); ancestor !== undefined; )
    ancestor = spansById.get(ancestors[ancestors.push(ancestor) - 1]?.parentSpanId ?? '');
  const steps = ancestors.map(({ name }) => name).reverse();
  t.match(steps[0], /^kubelab trace apply/, 'the trace begins with the apply');
  const expectedSteps = [
    /^apply /,
    /^PATCH /,
    /^store txn$/,
    /^watch /,
    /^reconcile /,
    /^proxy rules$/,
    /^first proxied byte$/,
  ];
  let searchStart = 0;
  for (const pattern of expectedSteps) {
    const stepIndex = steps.findIndex((name, index) => index >= searchStart && pattern.test(name));
    t.ok(stepIndex >= searchStart, `${pattern} is on the way from the request to the first byte`);
    searchStart = stepIndex + 1;
  }
  const components = new Set(spans.map(({ component }) => component));
  const expectedComponents = [
    'apiserver',
    'controller-manager',
    'etcd-raft',
    'kube-proxy',
    'kubelet',
    'scheduler',
  ];
  t.strictSame(
    expectedComponents.filter((name) => !components.has(name)),
    [],
    'every kind of component has a span',
  );
  for (const name of [
    'admission mutate',
    'admission validate',
    'raft propose',
    'raft append+fsync',
    'raft commit',
    'raft apply',
    'scheduling cycle',
    'bind',
    'container start',
    'probe readiness',
    'proxy rules',
    'reconcile deployment',
    'reconcile replicaset',
    'reconcile endpointslice',
    'reconcile kubelet',
  ])
    t.ok(
      spans.some((span) => span.name === name),
      `there is ${name}`,
    );
}

t.test('one apply results in one connected trace', { timeout: 120_000 }, async (t) => {
  await cluster.up();
  const spans = parseSpans(
    await cluster.kubelab('trace', 'apply', '-f', writeManifest('calm', 1), '-o', 'json'),
  );
  checkConnected(t, spans);
  const txnSpan = spans.find(({ name }) => name === 'store txn');
  const fsyncSpans = spans.filter(
    (span) => span.name === 'raft append+fsync' && span.parentSpanId === txnSpan?.spanId,
  );
  t.equal(new Set(fsyncSpans.map(({ instance }) => instance)).size, 3, 'each member reports its own fsync');
  const schedulingSpan = spans.find(({ name }) => name === 'scheduling cycle');
  const timings = Object.keys(schedulingSpan?.attributes ?? {}).filter((name) =>
    name.startsWith('scheduler.plugin.'),
  );
  t.ok(timings.includes('scheduler.plugin.NodeResourcesFit/filter_ms'), 'plugins are timed');

  // A reconciliation has one parent even if several events caused it, so the path to the ready pod varies.
  // The path always begins with the apply, and --all prints the remaining spans.
  const expectedPatterns = [
    /^ +\d+ {2}[\d:.]{12} {2}kubelab-trace .*created\n +apiserver-\d: PATCH deployments by kubernetes-admin\n/m,
    /status\.readyReplicas = 1/,
    /controller-manager-\d: reconcile deployment, after replicasets default\/calm-\S+ changed/,
    /What led to the ready pod default\/calm-\S+: \d+ ms in \d+ steps\n\n.*STEP\n.* PATCH deployments .*\n(.+\n)+.* container start .*\n/,
    /container start/,
    /first proxied byte/,
  ];
  const isComplete = async (): Promise<boolean> => {
    const text = await cluster.kubelab('trace', 'deployment/calm', '--all');
    const unmatchedPattern = expectedPatterns.find((pattern) => !pattern.test(text));
    if (unmatchedPattern !== undefined) throw new Error(`no match for ${unmatchedPattern} in\n${text}`);
    return true;
  };
  t.ok(await until('history-0 has the spans', isComplete, { timeoutMs: 30_000 }), 'the changes have causes');
  const deployment = await cluster.kubectl().json('get', 'deployment', 'calm');
  const annotations = JSON.stringify(deployment.at('metadata.annotations'));
  t.match(annotations, `"tracing.k8s.io/traceparent":"00-${spans[0]?.traceId}-`);
});

t.test('a write during the kill of the Raft leader', { timeout: 240_000 }, async (t) => {
  await cluster.untilReady();
  const kubectl = cluster.kubectl();
  const leader = await cluster.waitForRole('etcd-raft', 'leader');
  // Cordon all nodes until the leader is dead, so that the kill always happens before the pod starts.
  await kubectl('cordon', 'node-1', 'node-2');
  const pendingApply = cluster.kubelab(
    'trace',
    'apply',
    '-f',
    writeManifest('stormy', 1),
    '--timeout',
    '120',
    '-o',
    'json',
  );
  const podExists = async () => (await kubectl('get', 'pods', '-l', 'app=stormy', '-o', 'name')) !== '';
  await until('the pod waits for a node', podExists, { timeoutMs: 60_000 });
  process.kill(leader.pid ?? 0, 'SIGKILL');
  const uncordon = async () => (await kubectl.result(['uncordon', 'node-1', 'node-2'])).code === 0;
  await until('the nodes are uncordoned', uncordon, { timeoutMs: 60_000 });
  const spans = parseSpans(await pendingApply);
  checkConnected(t, spans);
  const terms = new Set(spans.flatMap(({ attributes }) => attributes['raft.term'] ?? []));
  t.ok(terms.size > 1, `entries of ${[...terms].join(' and ')}: the leader changed within the trace`);
});

t.test('messages are shown live; without a match, a hint lists the existing traffic', async (t) => {
  const matchingTrace = cluster.kubelabInBackground(
    'trace',
    '--follow',
    '--from',
    'etcd-raft',
    '--kind',
    'appendentries',
  );
  const unmatchedTrace = cluster.kubelabInBackground(
    'trace',
    '--follow',
    '--from',
    'apiserver',
    '--to',
    'etcd-raft',
    '--kind',
    'AppendEntries',
  );
  await until('an entry is sent', async () => /AppendEntries/.test(matchingTrace.output().stdout), {
    timeoutMs: 60_000,
  });
  const hint = /no message matches yet; AppendEntries is sent here: etcd-raft > etcd-raft/;
  await until('the hint is printed', async () => hint.test(unmatchedTrace.output().stderr), {
    timeoutMs: 60_000,
  });
  await Promise.all([matchingTrace.interrupt(), unmatchedTrace.interrupt()]);
  t.match(matchingTrace.output().stdout, /^[\d:.]{12} {2}etcd-raft-\d > etcd-raft-\d +AppendEntries/);
  t.equal(unmatchedTrace.output().stdout, '');
});

t.test('a captured message shows its response, and hides Secret values', (t) =>
  checkSecretIsRedacted(t, cluster.kubelab, cluster.kubectl()),
);

t.test('no message shows a token or a key, not even during a backup', { timeout: 240_000 }, async (t) => {
  const kubectl = cluster.kubectl();
  const traceCommand = cluster.kubelabInBackground('trace', '--bodies', '--all', '-o', 'json');
  t.teardown(() => traceCommand.stop());
  const waitForOutput = (text: string) =>
    until(text, async () => traceCommand.output().stdout.includes(text), { timeoutMs: 60_000 });
  await waitForOutput('"writes":[{');
  const postRaw = async (path: string, object: object) =>
    JSON.parse((await kubectl.result(['create', '--raw', path, '-f', '-'], JSON.stringify(object))).stdout);
  const { token } = (await postRaw('/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} }))
    .status;
  t.ok(
    (await postRaw('/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } })).status.authenticated,
  );
  const key = cluster.certificate('admin').key.toString();
  await postRaw('/api/v1/namespaces/default/secrets', {
    metadata: { name: 'keys' },
    stringData: { key, token },
  });
  await kubectl('--token', token, 'get', '--raw', '/api');
  await cluster.kubelab('backup', join(t.testdir(), 'backup.tar'));
  await kubectl('create', 'configmap', 'the-end');
  for (const text of ['default/token', 'tokenreviews', 'secrets/default/keys', 'backup.snapshot', 'the-end'])
    await waitForOutput(text);
  // The test searches for 20 characters from inside each secret, both as plain text and in base64.
  const secretFragments = [token, key].flatMap((secret) =>
    [secret, btoa(secret)].map((form) => form.slice(60, 80)),
  );
  t.strictSame(
    secretFragments.filter((part) => traceCommand.output().stdout.includes(part)),
    [],
  );
});

t.test('a session can be recorded and replayed', { timeout: 240_000 }, async (t) => {
  await cluster.untilReady();
  const path = join(cluster.dataDirectory, 'recording.ndjson.gz');
  const recorder = cluster.kubelabInBackground('trace', 'record', path);
  await until('recording starts', async () => /recording to/.test(recorder.output().stderr), {
    timeoutMs: 30_000,
  });
  await cluster.kubelab('trace', 'apply', '-f', writeManifest('recorded', 1));
  await recorder.interrupt();
  t.match(
    recorder.output().stdout,
    /recording\.ndjson\.gz: [1-9]\d* messages, [1-9]\d* spans, [1-9]\d* Raft states/,
  );
  const replayOutput = await cluster.kubelab('trace', 'replay', path, '--speed', 'max');
  t.match(replayOutput, /-- etcd-raft-\d is leader in term \d/);
  t.match(replayOutput, /-- scheduler-\d is running, active/);
  t.match(replayOutput, / apiserver-\d > etcd-raft-\d +store\.txn /);
  const filteredOutput = await cluster.kubelab(
    'trace',
    'replay',
    path,
    '--speed',
    'max',
    '--from',
    'scheduler',
  );
  const rows = filteredOutput.split('\n').filter((line) => line !== '' && !/^ +\^ /.test(line));
  t.ok(rows.every((line) => /^\S+ {2}(scheduler-\d >|--) /.test(line)));
});

t.test('the history of a deleted pod outlasts the apiservers', { timeout: 240_000 }, async (t) => {
  const kubectl = cluster.kubectl();
  const overrides = JSON.stringify({ apiVersion: 'v1', spec: { schedulerName: 'mine' } });
  await kubectl('run', 'own', '--image=kubelab/echo', `--overrides=${overrides}`);
  const binding = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name: 'own' },
    target: { name: 'node-1' },
  };
  const path = '/api/v1/namespaces/default/pods/own/binding';
  t.equal((await kubectl.result(['create', '--raw', path, '-f', '-'], JSON.stringify(binding))).code, 0);
  await kubectl('delete', 'pod', 'own', '--force', '--grace-period=0');
  const readPodHistory = () => cluster.kubelab('trace', 'pod/own', '-o', 'json');
  const isDeletionRecorded = async () =>
    /POST pods\/binding by.*"type": "deleted"/s.test(await readPodHistory());
  await until('the deletion is recorded', isDeletionRecorded, { timeoutMs: 60_000 });

  await cluster.kubelab('stop', 'history-0');
  const fallbackResult = await cluster.kubelabResult('trace', 'deployment/recorded');
  t.match(fallbackResult, { code: 0, stderr: /history-0 is not responding/, stdout: / created\n/ });
  await cluster.kubelab('start', 'history-0');
  await cluster.kubelab('stop', 'apiserver');
  const isHistoryAvailable = async () => (await cluster.kubelabResult('trace', 'pod/own')).code === 0;
  await until('history-0 responds', isHistoryAvailable, { timeoutMs: 60_000 });
  const { revisions } = JSON.parse(await readPodHistory());
  const expectedCause = /POST pods\/binding by kubernetes-admin/;
  t.match(revisions.slice(0, 2), [
    { type: 'created', version: 1, user: 'kubernetes-admin', timeMs: Number },
    { traceId: revisions[0].traceId, managers: [/\(binding\)/], because: expectedCause },
  ]);

  await cluster.down();
  t.match(await cluster.kubelabResult('trace', 'pod/own'), {
    code: 1,
    stderr: /^[^\n]*no cluster is running here[^\n]*\n$/,
  });
});
