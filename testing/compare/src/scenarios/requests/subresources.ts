import { inertPodFields } from '@kubelab/e2e/samples';
import type { Scenario, Session } from '../../contract.js';
import { summarizeResponse } from './response-summary.js';

/**
 * Sends strategic merge patches as dry runs, and records the part of each result that `recordedPaths`
 * matches.
 */
async function dryRunPatches(
  session: Session,
  target: string,
  recordedPaths: RegExp,
  patches: readonly object[],
) {
  for (const body of patches) {
    const requestJson = JSON.stringify(body);
    await session.request({
      label: `${target} = ${requestJson}`,
      method: 'PATCH',
      path: `/api/v1/namespaces/${session.namespace}/${target}?dryRun=All`,
      headers: { 'content-type': 'application/strategic-merge-patch+json' },
      body,
      select: (response) =>
        summarizeResponse(response, {
          requestJson,
          baseline: new Map(),
          recordedPaths,
          ignoresCauseOrder: false,
        }),
    });
  }
}

const resources = '{requests: {cpu: 1, memory: 1Gi}, limits: {cpu: 2, memory: 1Gi}}';
const resizePatches = [
  { limits: { cpu: 3 } },
  { limits: { cpu: '1m' } },
  { limits: null },
  { limits: { 'ephemeral-storage': 1 } },
];
const ephemeralContainerVariants = [
  {},
  { name: 'c' },
  { name: 'e', image: 'j' },
  { name: 'e', $patch: 'delete' },
  { image: '' },
  { targetContainerName: 'x' },
  { ports: [{ containerPort: 1 }] },
  { resources: { limits: { cpu: 1 } } },
  { volumeMounts: [{ name: 'v', mountPath: '/v', subPath: 'a' }] },
];

/**
 * Compares how Kubernetes and kubelab validate pod updates through the resize, ephemeralcontainers and status
 * subresources.
 */
export const podSubresourcesScenario: Scenario = {
  name: 'fields-pod-changes',
  async run(session) {
    const podYaml = (name: string, spec: string) =>
      `{apiVersion: v1, kind: Pod, metadata: {name: ${name}}, spec: {${inertPodFields}, ${spec}}}`;
    const containerFields = `image: i, resources: ${resources}`;
    await session.create(
      podYaml(
        'a',
        `containers: [{name: c, ${containerFields}}], initContainers: [{name: i, ${containerFields}}, {name: s, restartPolicy: Always, ${containerFields}}]`,
      ),
      podYaml('b', 'restartPolicy: Never, containers: [{name: c, image: i}]'),
    );
    for (const [name, listField] of Object.entries({
      c: 'containers',
      i: 'initContainers',
      s: 'initContainers',
    }))
      await dryRunPatches(
        session,
        'pods/a/resize',
        /resources|generation/,
        resizePatches.map((change) => ({ spec: { [listField]: [{ name, resources: change }] } })),
      );
    await dryRunPatches(session, 'pods/b/resize', /resources|image$/, [
      { spec: { containers: [{ name: 'c', resources: resizePatches[0] }] } },
      { spec: { containers: [{ name: 'c', image: 'j' }] } },
    ]);
    const ephemeralContainerPatch = (fields: object) => ({
      spec: { ephemeralContainers: [{ name: 'f', image: 'i', ...fields }] },
    });
    await session.patch('pods/b/ephemeralcontainers', ephemeralContainerPatch({ name: 'e' }));
    await dryRunPatches(
      session,
      'pods/b/ephemeralcontainers',
      /ephemeral|generation/,
      ephemeralContainerVariants.map(ephemeralContainerPatch),
    );
    const statusPatch = (state: object) => ({ status: { containerStatuses: [{ name: 'c', state }] } });
    for (const name of ['a', 'b']) {
      await session.patch(`pods/${name}/status`, statusPatch({ terminated: { exitCode: 1 } }));
      await dryRunPatches(session, `pods/${name}/status`, /^\.status/, [statusPatch({ running: {} })]);
    }
  },
};
