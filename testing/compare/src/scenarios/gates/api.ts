// API features that need a feature gate in Kubernetes 1.34. Each scenario runs on Kubernetes and on kubelab,
// and the results are compared.

import type { Sample } from '@kubelab/e2e/samples';
import { valueAt } from '@kubelab/world/helpers';
import type { ApiResult, Scenario, Session } from '../../contract.js';
import { sendChanges } from '../requests/send-changes.js';

/**
 * `onlyPaths` lists the fields to vary automatically, and `extraValues` has further values to try, by field
 * path.
 */
const makePodSample = (
  spec: string,
  onlyPaths: readonly string[],
  extraValues: Sample['extraValues'] = {},
): Sample => ({
  kind: 'v1 Pod',
  body: `spec: {automountServiceAccountToken: false, ${spec}}`,
  onlyPaths,
  extraValues,
  createOnly: true,
});
const containersYaml = 'containers: [{name: c, image: i}]';
const sourcePath = 'spec.volumes.0.projected.sources.0';
const projectedVolumePod = (name: string, fields: string, extraValues?: Sample['extraValues']) =>
  makePodSample(
    `${containersYaml}, volumes: [{name: v, projected: {sources: [{${name}: {${fields}}}]}}]`,
    [`${sourcePath}.${name}`],
    extraValues,
  );
const nonCanonicalIps = ['010.0.0.1', '::ffff:10.0.0.1', '2001:DB8::1'];

/** Valid objects whose fields `sendChanges` alters one at a time, to compare validation. */
const samples: readonly Sample[] = [
  makePodSample(
    `${containersYaml}, volumes: [{name: v, image: {reference: 'a:1'}}]`,
    ['spec.volumes.0.image'],
    {
      'spec.volumes.0.image.reference': ['a', 'a:latest'],
    },
  ),
  makePodSample(
    `volumes: [{name: v, emptyDir: {}}, {name: s, secret: {secretName: s}}],
    containers: [{name: c, image: i, env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: p, key: K}}}]}]`,
    ['spec.containers.0.env.0.valueFrom.fileKeyRef'],
    { 'spec.containers.0.env.0.valueFrom.fileKeyRef.volumeName': ['s'] },
  ),
  projectedVolumePod('clusterTrustBundle', "name: 'example.com:a:b', path: p"),
  projectedVolumePod('clusterTrustBundle', 'signerName: example.com/a, labelSelector: {}, path: p'),
  projectedVolumePod('podCertificate', 'signerName: example.com/a, keyType: ED25519, keyPath: k', {
    [`${sourcePath}.podCertificate.maxExpirationSeconds`]: [3_600, 10_000_000],
    [`${sourcePath}.podCertificate.certificateChainPath`]: ['k'],
  }),
  makePodSample(`${containersYaml}, hostAliases: [{ip: 10.0.0.1}]`, [], {
    'spec.hostAliases.0.ip': nonCanonicalIps,
  }),
  {
    kind: 'networking.k8s.io/v1 NetworkPolicy',
    body: 'spec: {podSelector: {}, ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8}}]}]}',
    onlyPaths: [],
    extraValues: {
      'spec.ingress.0.from.0.ipBlock.cidr': ['10.0.0.1/8', '010.0.0.0/8', '::ffff:10.0.0.0/104', 'FD00::/8'],
    },
  },
  {
    kind: 'v1 Service',
    body: 'spec: {type: ExternalName, externalName: a}',
    onlyPaths: ['metadata.name'],
    extraValues: { 'metadata.name': ['1st'] },
    createOnly: true,
  },
  {
    kind: 'storage.k8s.io/v1 CSINode',
    body: 'spec: {drivers: [{name: a, nodeID: a, allocatable: {count: 1}}]}',
    onlyPaths: ['spec.drivers.0.allocatable', 'spec.drivers.0.nodeID'],
  },
  {
    kind: 'apps/v1 StatefulSet',
    body: `spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {${containersYaml}}}}`,
    onlyPaths: ['spec.updateStrategy'],
    createOnly: true,
  },
];

const codeAndMessage = ({ code, body }: ApiResult) => [code, valueAt(body, 'message')];

async function createTrustBundles(session: Session): Promise<void> {
  const bundlesPathFor = (version: string) =>
    `/apis/certificates.k8s.io/${version}/clustertrustbundles?dryRun=All`;
  const { code } = await session.request({ path: bundlesPathFor('v1'), select: () => 'stable or beta' });
  const path = bundlesPathFor(code === 200 ? 'v1' : 'v1beta1');
  await session.until('the CA is published', () => session.get('configmaps/kube-root-ca.crt'));
  const caPem = String(valueAt(await session.get('configmaps/kube-root-ca.crt'), 'data', 'ca.crt'));
  const createBundle = (label: string, name: string, spec: object) =>
    session.request({
      label,
      method: 'POST',
      path,
      body: { metadata: { name }, spec },
      select: codeAndMessage,
    });
  const bundleContents = {
    empty: '',
    twice: `${caPem}\n${caPem}`,
    key: caPem.replaceAll('CERTIFICATE', 'PRIVATE KEY'),
    damaged: caPem.replace('\nM', '\nA'),
    commented: `# the root\n${caPem}`,
  };
  for (const [name, trustBundle] of Object.entries(bundleContents))
    await createBundle(name, name, { trustBundle });
  for (const name of ['a', 'example.com:a:b', 'example.com:a:'])
    for (const signerName of ['', 'example.com/a', 'a'])
      await createBundle(`${name} of '${signerName}'`, name, { signerName, trustBundle: caPem });
}

export const gatedApiScenarios: readonly Scenario[] = [
  { name: 'gated-fields', run: (session) => sendChanges(session, samples) },
  { name: 'gated-trust-bundles', run: createTrustBundles },
  {
    name: 'gated-zone-labels',
    exclusive: true,
    async run(session) {
      const labels = { 'topology.kubernetes.io/zone': 'a', 'topology.kubernetes.io/region': 'b', other: 'c' };
      await session.kubelet.addNode('zoned', { metadata: { labels } });
      await session.create(
        `{apiVersion: v1, kind: Pod, metadata: {name: a, labels: {topology.kubernetes.io/zone: x}}, spec: {${containersYaml}}}`,
        `{apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {nodeName: zoned, ${containersYaml}}}`,
      );
      await session.settle();
      for (const { metadata } of await session.list('pods')) session.record(metadata.name, metadata.labels);
    },
  },
];
