import { join } from 'node:path';
import {
  type ClusterRole,
  type ClusterRoleBinding,
  findKind,
  type KubeObject,
  nodeKind,
  type Pod,
  podKind,
} from '@kubelab/api';
import * as defaults from '@kubelab/apiserver/default-roles';
import type { Client } from '@kubelab/client';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { root } from '../src/cluster.js';
import { createKubectl, findKubectls } from '../src/kubectl.js';
import { startRealControlPlane } from '../src/kubernetes.js';
import { mustRun, until } from '../src/run.js';

/**
 * Tests kubelab's default roles, scheduler and controllers against the upstream kube-apiserver. The
 * autoscaling API is disabled, to check that the controllers tolerate a missing API.
 */
t.setTimeout(400_000);
const controlPlane = await startRealControlPlane([
  '--runtime-config=autoscaling/v1=false,autoscaling/v2=false',
]);
t.teardown(() => controlPlane.stop());
const waitOptions = { timeoutMs: 60_000 };

/** Returns a line for each single permission, subject and label, so that their grouping does not matter. */
function flattenRbac(object: KubeObject): string[] {
  const {
    metadata,
    rules,
    aggregationRule,
    subjects = [],
    roleRef,
  } = object as KubeObject &
    Pick<ClusterRole, 'rules' | 'aggregationRule'> &
    Partial<Pick<ClusterRoleBinding, 'subjects' | 'roleRef'>>;
  const permissions = (aggregationRule === undefined ? (rules ?? []) : []).flatMap((rule) => {
    const { verbs, apiGroups = [], resources = [], resourceNames = [''], nonResourceURLs = [] } = rule;
    const resourceTargets = apiGroups.flatMap((group) =>
      resources.flatMap((resource) => resourceNames.map((name) => `${group}/${resource}/${name}`)),
    );
    return verbs.flatMap((verb) =>
      [...resourceTargets, ...nonResourceURLs].map((target) => `${verb} ${target}`),
    );
  });
  return [
    `exists ${roleRef?.name ?? ''} ${JSON.stringify(aggregationRule)}`,
    ...Object.entries(metadata.labels ?? {}).map((label) => label.join('=')),
    ...subjects.map(({ kind, namespace = '', name }) => `${kind} ${namespace}/${name}`),
    ...permissions,
  ].map((line) => `${metadata.namespace ?? ''}/${metadata.name}: ${line}`);
}

t.test('the default roles and bindings are those of Kubernetes, except kubelab:*', async (t) => {
  const kubelabDefaults = {
    ClusterRole: defaults.bootstrapRoles({}),
    ClusterRoleBinding: defaults.bootstrapBindings({}),
    Role: defaults.bootstrapNamespaceRoles,
    RoleBinding: defaults.bootstrapNamespaceBindings,
  };
  for (const [name, objects] of Object.entries<readonly KubeObject[]>(kubelabDefaults)) {
    const kind = findKind({ group: 'rbac.authorization.k8s.io', version: 'v1', kind: name });
    if (kind === undefined) throw new Error(`no kind ${name}`);
    const upstreamLines = new Set((await controlPlane.client.for(kind).list()).items.flatMap(flattenRbac));
    const kubelabLines = new Set(
      objects.filter(({ metadata }) => !metadata.name.startsWith('kubelab:')).flatMap(flattenRbac),
    );
    const missingFrom = (presentLines: Set<string>, expectedLines: Set<string>) =>
      [...expectedLines].filter((line) => !presentLines.has(line));
    t.ok(upstreamLines.size > 0);
    t.strictSame(
      { missing: missingFrom(kubelabLines, upstreamLines), extra: missingFrom(upstreamLines, kubelabLines) },
      { missing: [], extra: [] },
      name,
    );
  }
});

/** Simulates a kubelet: pods on a node become ready, and deleted ones disappear. */
async function actAsKubelet(client: Client): Promise<void> {
  const pods = client.for<Pod>(podKind);
  for (const { metadata, spec, status } of (await pods.list()).items) {
    const { namespace, name, deletionTimestamp } = metadata;
    const readyPatch = { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } };
    if (deletionTimestamp !== undefined) await pods.delete({ namespace, name }, { gracePeriodSeconds: 0 });
    else if (spec?.nodeName !== undefined && status?.phase !== 'Running')
      await pods.patch({ namespace, name, subresource: 'status' }, 'strategic', readyPatch);
  }
}

t.test("kubelab's scheduler and controllers roll out a Deployment over HTTPS", async (t) => {
  const cacheDirectory = join(controlPlane.directory, 'kubectl');
  const kubectl = createKubectl(findKubectls().at(-1) ?? 'kubectl', {
    kubeconfig: controlPlane.kubeconfig('admin'),
    cacheDirectory,
  });
  const rolesManifest = await mustRun(process.execPath, [join(root, 'dist/kubelab.mjs'), 'roles']);
  t.match(await kubectl.result(['apply', '-f', '-'], rolesManifest), {
    code: 0,
    stdout: /kubelab:controllers created/,
  });
  const startComponent = (kind: 'scheduler' | 'controller-manager', ...flags: readonly string[]) =>
    controlPlane.run(kind, process.execPath, [
      join(root, `dist/${kind}.mjs`),
      '--kubeconfig',
      controlPlane.kubeconfig(`system:kube-${kind}`),
      ...flags,
    ]);
  const readSchedulerLog = startComponent('scheduler');
  const readControllerLog = startComponent('controller-manager', '--node-monitor-grace-period-ms=600000');
  const allocatable = { cpu: '2', memory: '2Gi', pods: '20' };
  const status = { allocatable, capacity: allocatable, conditions: [{ type: 'Ready', status: 'True' }] };
  await controlPlane.client
    .for(nodeKind)
    .create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'one' }, status });
  const isRolledOut = async (revision: string) => {
    await actAsKubelet(controlPlane.client);
    const { at } = await kubectl.json('get', 'deployment', 'web');
    const counts = ['replicas', 'updatedReplicas', 'availableReplicas'].map((name) => at(`status.${name}`));
    const annotations = propertiesOf(at('metadata.annotations'));
    return (
      annotations['deployment.kubernetes.io/revision'] === revision &&
      at('status.observedGeneration') === at('metadata.generation') &&
      counts.every((count) => count === 2)
    );
  };
  await kubectl('create', 'deployment', 'web', '--image=kubelab/echo', '--replicas=2');
  await until('the pods are ready', () => isRolledOut('1'), waitOptions);
  await kubectl('set', 'env', 'deployment/web', 'ROUND=2');
  await until('the pods are replaced', () => isRolledOut('2'), waitOptions);
  await kubectl('delete', 'deployment', 'web');
  const isGarbageCollected = async () => {
    await actAsKubelet(controlPlane.client);
    return (await kubectl.json('get', 'replicasets,pods')).items().length === 0;
  };
  await until('the ReplicaSets and pods are gone', isGarbageCollected, waitOptions);
  t.match(await kubectl('get', 'configmap', 'kube-root-ca.crt', '-o', 'yaml'), /BEGIN CERTIFICATE/);
  t.match(await kubectl('get', 'clusterrole', 'view', '-o', 'yaml'), /- deployments/, 'roles are aggregated');
  t.match(readControllerLog(), /horizontalpodautoscalers.*does not serve this kind/);
  t.notMatch(readSchedulerLog() + readControllerLog(), /forbidden|"level":(50|"error")/);
});
