// Compares the upgrades of a failover test with Helm and `kubectl apply`. Each case runs in three clusters:
// with the real tool, with kubelab running Helm, and with kubelab's imitation. $HELM selects another Helm.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type KubeObject, knownKind, statusErrors, yamlText } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { httpsTransport } from '@kubelab/client/https';
import { createHost, createRelease, type Files } from '@kubelab/failover/fixtures';
import { messageOf, valueAt } from '@kubelab/world/helpers';
import { startCluster } from 'kubelab';
import t, { type Test } from 'tap';
import { isBriefRun } from '../src/brief.js';
import { fetchFromCondaForge } from '../src/foreign-clients.js';
import { mustRun } from '../src/run.js';
import {
  chartCases,
  deployment,
  job,
  kubectlCases,
  type UpgradeCase,
  type Version,
} from '../src/upgrade-cases.js';

t.setTimeout(600_000);

const helm = process.env.HELM ?? join(await fetchFromCondaForge('kubernetes-helm=4'), 'bin/helm');
const kubectl = join(await fetchFromCondaForge('kubernetes-client=1.34.3'), 'bin/kubectl');
const kinds = [
  ...['ConfigMap', 'Secret', 'PersistentVolumeClaim'].map((kind) => knownKind('', 'v1', kind)),
  knownKind('apps', 'v1', 'Deployment'),
  knownKind('batch', 'v1', 'Job'),
  knownKind('apiextensions.k8s.io', 'v1', 'CustomResourceDefinition'),
];

async function startTarget() {
  const podRules = [
    { match: { image: 'job:*' }, exitCode: 0, runDuration: '100ms' },
    { match: { image: 'job:broken' }, exitCode: 7, log: 'no such table' },
  ];
  const cluster = await startCluster({ simulatedNodes: 1, podRules, readyTimeoutMs: 120_000 });
  const { certData = '', keyData = '' } = cluster.kubeconfig.object.users[0] ?? {};
  const [cert = '', key = ''] = [certData, keyData].map((data) => Buffer.from(data, 'base64').toString());
  const tls = { ca: cluster.caPem, cert, key };
  const transport = httpsTransport({
    url: cluster.url,
    tls,
    userAgent: 'e2e',
    toConnectionError: ({ message }) => statusErrors.internal(message),
  });
  t.teardown(() => transport.close().then(() => cluster.stop()));
  return { api: new Client(transport), url: cluster.url, kubeconfig: cluster.kubeconfig.path };
}
type Target = Awaited<ReturnType<typeof startTarget>>;
const [real, withHelm, imitated] = await Promise.all([startTarget(), startTarget(), startTarget()]);

type Steps = Record<'install' | 'upgrade' | 'rollback', () => Promise<unknown>>;

/** Writes both versions as charts. Their folders `templates` are also the plain manifests. */
function createFolder(t: Test, target: Target, versions: Pick<UpgradeCase, 'previous' | 'current'>) {
  const toText = (items: Version['objects'] = []): string =>
    items.map((item) => `---\n${typeof item === 'string' ? item : yamlText(item)}`).join('');
  const filesOf = (name: 'previous' | 'current'): Files => ({
    [`${name}/Chart.yaml`]: 'apiVersion: v2\nname: app\nversion: 1.0.0\n',
    [`${name}/templates/all.yaml`]: toText(versions[name].objects),
    ...(versions[name].crds && { [`${name}/crds/all.yaml`]: toText(versions[name].crds) }),
  });
  const host = createHost(t, { ...filesOf('previous'), ...filesOf('current') });
  writeFileSync(host.resolvePath('kubeconfig'), readFileSync(target.kubeconfig), { mode: 0o600 });
  return { ...host, env: { ...host.env, PATH: `${dirname(helm)}:/usr/bin:/bin` } };
}

function realSteps(t: Test, item: UpgradeCase, namespace: string, isChart: boolean): Steps {
  const host = createFolder(t, real, item);
  const options = { cwd: host.resolvePath('.'), env: { ...host.env, KUBECONFIG: real.kubeconfig } };
  const call = (line: string) => () =>
    mustRun(isChart ? helm : kubectl, [...line.split(' '), `--namespace=${namespace}`], options);
  const apply = (version: string) => call(`apply --prune --all --filename=${version}/templates`);
  return isChart
    ? {
        install: call('install app previous --create-namespace'),
        upgrade: call('upgrade app current'),
        rollback: call('rollback app 1'),
      }
    : {
        install: () => call(`create namespace ${namespace}`)().then(apply('previous')),
        upgrade: apply('current'),
        rollback: apply('previous'),
      };
}

async function kubelabSteps(
  t: Test,
  target: Target,
  { item, namespace, isChart }: { item: UpgradeCase; namespace: string; isChart: boolean },
): Promise<Steps> {
  const host = createFolder(t, target, item);
  const [upgradeFrom, manifests] = ['previous', 'current'].map((name) => [
    isChart ? name : `${name}/templates`,
  ]);
  const release = await createRelease({
    host,
    api: target.api,
    dataDirectory: host.resolvePath('.'),
    isTemporary: target === withHelm,
    scenario: { namespace, manifests, upgradeFrom },
  });
  return {
    install: () => release.installPrevious(),
    upgrade: () => release.change('upgrade', []),
    rollback: () => release.change('rollback', []),
  };
}

/** Lists the objects of a case by `KIND/NAME`, in the order of their last writes. */
async function listObjects({ api }: Target, namespace: string): Promise<Map<string, KubeObject>> {
  const objects: KubeObject[] = [];
  for (const kind of kinds) {
    const { items } = await api.for(kind).list(kind.namespaced ? { namespace } : {});
    objects.push(...items.map((item) => ({ ...item, kind: kind.kind })));
  }
  return new Map(
    objects
      .filter(({ metadata }) => !/^(sh\.helm|kube-root)/.test(metadata.name) && !metadata.deletionTimestamp)
      .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
      .map((object) => [`${object.kind}/${object.metadata.name}`, object]),
  );
}

/** Says what the upgrade and the rollback did, in the form of `UpgradeCase.expected`. */
async function observe(
  target: Target,
  namespace: string,
  steps: Steps,
  item: UpgradeCase,
): Promise<string[]> {
  await steps.install();
  const lines: string[] = [];
  for (const operation of ['upgrade', 'rollback'] as const) {
    const before = await listObjects(target, namespace);
    const error = await steps[operation]().then(() => undefined, messageOf);
    if (error !== undefined)
      return [...lines, `${operation} fails: ${item.error?.test(error) ? 'as expected' : error}`];
    const after = await listObjects(target, namespace);
    const changes = [...new Set([...after.keys(), ...before.keys()])].flatMap((key) => {
      const change = describeChange(before.get(key), after.get(key));
      return change === undefined ? [] : [`${operation} ${change} ${key}`];
    });
    lines.push(...(item.isOrdered ? changes : changes.sort()));
  }
  return lines;
}

function describeChange(before: KubeObject | undefined, after: KubeObject | undefined): string | undefined {
  if (before === undefined) return 'creates';
  if (after === undefined) return 'deletes';
  if (before.metadata.uid !== after.metadata.uid) return 'recreates';
  const [old, current] = [before, after].map(({ metadata, data }) =>
    JSON.stringify([metadata.generation, data]),
  );
  return old === current ? undefined : 'changes';
}

for (const [index, item] of [...chartCases, ...kubectlCases].entries()) {
  if (isBriefRun && !item.isEssential) continue;
  const isChart = chartCases.includes(item);
  t.test(`${isChart ? 'Helm' : 'kubectl'}: ${item.title}`, async (t) => {
    const namespace = `case-${index}`;
    const compare = async (name: string, target: Target): Promise<void> => {
      const steps =
        target === real
          ? realSteps(t, item, namespace, isChart)
          : await kubelabSteps(t, target, { item, namespace, isChart });
      t.strictSame(await observe(target, namespace, steps, item), item.expected, name);
    };
    await Promise.all([
      compare('the real tool', real),
      isChart && compare('kubelab with Helm', withHelm),
      !item.needsHelm && compare("kubelab's imitation", imitated),
    ]);
  });
}

async function releaseWithHelm(
  t: Test,
  namespace: string,
  [previous = [], current = []]: readonly Version['objects'][],
  patch?: Parameters<typeof createRelease>[0]['patch'],
) {
  const host = createFolder(t, withHelm, { previous: { objects: previous }, current: { objects: current } });
  const release = await createRelease({
    // Helm would store the release elsewhere, and use an unknown context, if these variables reached it.
    host: { ...host, env: { ...host.env, HELM_DRIVER: 'configmap', HELM_KUBECONTEXT: 'production' } },
    api: withHelm.api,
    dataDirectory: host.resolvePath('.'),
    isTemporary: true,
    scenario: { namespace, manifests: ['current'], upgradeFrom: ['previous'], skipUnknownKinds: true },
    ...(patch && { patch }),
  });
  await release.installPrevious();
  return release;
}

t.test("Helm applies the test's adaptations and patches, and its release can be removed", async (t) => {
  const monitor = { apiVersion: 'monitoring.coreos.com/v1', kind: 'PodMonitor', metadata: { name: 'web' } };
  const versions = [
    [deployment('web:1'), job('seed', 'job:1', { ttlSecondsAfterFinished: 0 }), monitor],
    [deployment('web:2'), job('seed', 'job:2', { ttlSecondsAfterFinished: 0 }), monitor],
  ];
  const patch = (objects: readonly KubeObject[]) =>
    objects.map((object) => (object.kind === 'Deployment' ? deployment('web:2', { replicas: 2 }) : object));
  for (const round of ['first', 'second']) {
    const release = await releaseWithHelm(t, 'default', versions, patch);
    const changes: Parameters<typeof release.change>[1] = [];
    await release.change('upgrade', changes);
    t.strictSame(
      changes.map(({ action, kind }) => `${action} ${kind}`).sort(),
      ['applied Deployment', 'applied Job'],
      round,
    );
    t.equal(valueAt((await listObjects(withHelm, 'default')).get('Deployment/web'), 'spec', 'replicas'), 2);
    // This namespace stays, so it must be emptied.
    t.equal(await release.installation.remove(), undefined);
    t.strictSame(
      (await withHelm.api.for(knownKind('', 'v1', 'Secret')).list({ namespace: 'default' })).items,
      [],
    );
  }
});

t.test('a failed hook is reported with its log', async (t) => {
  const hook = job('migrate', 'job:broken', { backoffLimit: 0 }, { 'helm.sh/hook': 'pre-upgrade' });
  const release = await releaseWithHelm(t, 'broken', [[deployment('web:1')], [deployment('web:2'), hook]]);
  await t.rejects(release.change('upgrade', []), {
    message: /^Job migrate failed: .*code 7\n +no such table/,
  });
});

t.test('a wrapper around Helm never changes the cluster that it selects', async (t) => {
  const other = `--kubeconfig=${real.kubeconfig}`;
  const wrappers = {
    'flag-first': [`${helm} ${other} "$@"`, true],
    variable: [`env KUBECONFIG=${real.kubeconfig} ${helm} "$@"`, true],
    'flag-last': [`${helm} "$@" ${other}`, false],
    context: [`${helm} --kube-context=production "$@"`, false],
    server: [`${helm} --kube-apiserver=${real.url} "$@"`, false],
    'flag-replaced': [`${helm} $(echo "$@" | sed 's|--kubeconfig=[^ ]*|${other}|')`, false],
    'hidden-file': [`${helm} $(echo "$@" | sed 's|--kubeconfig=|&/hidden|')`, false],
    'no-variables': [
      `env -i KUBECONFIG=${real.kubeconfig} HELM_PLUGINS="$HELM_PLUGINS" PATH="$PATH" ${helm} "$@"`,
      true,
    ],
  } as const;
  for (const [name, [command, isUsable]] of Object.entries(wrappers)) {
    const namespace = `wrapper-${name}`;
    await real.api
      .for(knownKind('', 'v1', 'Namespace'))
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    const version = { objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }] };
    const host = createFolder(t, withHelm, { previous: version, current: version });
    const script = `#!/bin/sh\n[ $1 = template ] && exec ${helm} "$@"\nexec ${command}\n`;
    mkdirSync(host.resolvePath('bin'));
    writeFileSync(host.resolvePath('bin/helm'), script, { mode: 0o755 });
    const release = await createRelease({
      host: { ...host, env: { ...host.env, PATH: `${host.resolvePath('bin')}:/usr/bin:/bin` } },
      api: withHelm.api,
      dataDirectory: host.resolvePath('.'),
      isTemporary: true,
      scenario: { namespace, manifests: ['current'], upgradeFrom: ['previous'] },
    });
    const outcome = await release.installPrevious().then(() => 'installed', messageOf);
    t.match(outcome, isUsable ? /^installed$/ : /could not read a release in the test's cluster/, name);
    t.equal((await listObjects(withHelm, namespace)).has('ConfigMap/settings'), isUsable);
    t.notOk((await listObjects(real, namespace)).has('ConfigMap/settings'));
    t.strictSame((await real.api.for(knownKind('', 'v1', 'Secret')).list({ namespace })).items, []);
  }
});
