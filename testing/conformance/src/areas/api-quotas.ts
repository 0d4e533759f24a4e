// Conformance checks for ResourceQuotas. Each check receives a `Lab`: an API client with a separate
// namespace.

import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { Manifest } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect } from '../match.js';
import { idleContainer, makeWorkload, sampleFor } from '../samples.js';

const check = checkFactoryFor('api-machinery');

/** A pod that is never scheduled, so that it needs no node. */
function unscheduledPod(name: string, container: object = {}, spec: object = {}): Manifest {
  return {
    metadata: { name },
    spec: {
      schedulerName: 'none',
      terminationGracePeriodSeconds: 0,
      containers: [{ ...idleContainer, ...container }],
      ...spec,
    },
  };
}

function createQuota(
  lab: Lab,
  hard: Record<string, string>,
  options: { readonly name?: string; readonly scopes?: string[] } = {},
) {
  const { name = 'quota', ...spec } = options;
  return lab.create('resourcequotas', { metadata: { name }, spec: { hard, ...spec } });
}

function untilUsed(lab: Lab, amounts: Record<string, string>, name = 'quota') {
  return lab.untilMatches('resourcequotas', name, { status: { used: amounts } });
}

/** Checks that a quota's usage tracks the creation and deletion of an object. */
async function checkCounted(lab: Lab, resource: string, plural: string, hard = '5'): Promise<void> {
  await createQuota(lab, { [resource]: hard });
  const initialQuota = await lab.untilMatches('resourcequotas', 'quota', {
    status: { used: { [resource]: /./ } },
  });
  const initialUsage = Number(valueAt(initialQuota.status, 'used', resource));
  await lab.create(plural, await sampleFor(plural).makeManifest(lab));
  await untilUsed(lab, { [resource]: String(initialUsage + 1) });
  await lab.remove(plural);
  await untilUsed(lab, { [resource]: String(initialUsage) });
}

/** Checks that a pod is charged to only one of two quotas with opposite scopes. */
async function checkScopes(
  lab: Lab,
  [firstScope, secondScope]: [string, string],
  pods: [Manifest, Manifest],
): Promise<void> {
  await createQuota(lab, { pods: '5' }, { name: 'first', scopes: [firstScope] });
  await createQuota(lab, { pods: '5' }, { name: 'second', scopes: [secondScope] });
  await Promise.all([untilUsed(lab, { pods: '0' }, 'first'), untilUsed(lab, { pods: '0' }, 'second')]);
  const quotaNames = ['first', 'second'];
  for (const [index, pod] of pods.entries()) {
    const createdPod = await lab.create('pods', pod);
    await untilUsed(lab, { pods: '1' }, quotaNames[index]);
    await untilUsed(lab, { pods: '0' }, quotaNames[1 - index]);
    await lab.remove('pods', createdPod.metadata.name);
    await untilUsed(lab, { pods: '0' }, quotaNames[index]);
  }
}

const burstableResources = { resources: { requests: { cpu: '100m', memory: '10Mi' } } };

export const quotaChecks: readonly ConformanceCheck[] = [
  check('a quota counts ConfigMaps', async (lab) => {
    // Waits for the namespace's automatic ConfigMap, which would otherwise change the count during the check.
    await lab.untilMatches('configmaps', 'kube-root-ca.crt', {});
    await checkCounted(lab, 'configmaps', 'configmaps');
  }),
  check('a quota counts Secrets', (lab) => checkCounted(lab, 'secrets', 'secrets', '20')),
  check('a quota counts ReplicaSets', (lab) => checkCounted(lab, 'count/replicasets.apps', 'replicasets')),
  check('a quota counts ReplicationControllers', (lab) =>
    checkCounted(lab, 'replicationcontrollers', 'replicationcontrollers'),
  ),
  check('a quota counts Services by type', async (lab) => {
    const hard = { services: '10', 'services.nodeports': '1', 'services.loadbalancers': '1' };
    await createQuota(lab, hard);
    const createService = (name: string, type: string) =>
      lab.create('services', { metadata: { name }, spec: { type, ports: [{ port: 80 }] } });
    await untilUsed(lab, { services: '0' });
    await createService('cluster', 'ClusterIP');
    await createService('node', 'NodePort');
    await untilUsed(lab, { services: '2', 'services.nodeports': '1', 'services.loadbalancers': '0' });
    await lab.expectRejected(403, /exceeded quota/, createService('balanced', 'LoadBalancer'));
    await Promise.all([lab.remove('services', 'cluster'), lab.remove('services', 'node')]);
    await untilUsed(lab, { services: '0', 'services.nodeports': '0', 'services.loadbalancers': '0' });
  }),
  check('a quota counts pods and their requests, and refuses one too many', async (lab) => {
    const extendedResource = 'example.com/dongle';
    await createQuota(lab, {
      pods: '5',
      'requests.cpu': '500m',
      'requests.memory': '100Mi',
      [`requests.${extendedResource}`]: '3',
    });
    await untilUsed(lab, { pods: '0' });
    const withResources = (cpu: string) => ({
      resources: {
        requests: { cpu, memory: '60Mi', [extendedResource]: '2' },
        limits: { [extendedResource]: '2' },
      },
    });
    await lab.create('pods', unscheduledPod('fits', withResources('300m')));
    await untilUsed(lab, {
      pods: '1',
      'requests.cpu': '300m',
      'requests.memory': '60Mi',
      [`requests.${extendedResource}`]: '2',
    });
    await lab.expectRejected(
      403,
      /exceeded quota/,
      lab.create('pods', unscheduledPod('more', withResources('300m'))),
    );
    const raiseCpuRequest = (pod: object) => ({
      ...pod,
      spec: unscheduledPod('fits', withResources('400m')).spec,
    });
    await lab.expectRejected(422, /./, lab.replace('pods', 'fits', raiseCpuRequest));
    await lab.remove('pods', 'fits');
    await untilUsed(lab, {
      pods: '0',
      'requests.cpu': '0',
      'requests.memory': '0',
      [`requests.${extendedResource}`]: '0',
    });
  }),
  check('quota scopes BestEffort and NotBestEffort', (lab) =>
    checkScopes(
      lab,
      ['BestEffort', 'NotBestEffort'],
      [unscheduledPod('best'), unscheduledPod('burst', burstableResources)],
    ),
  ),
  check('quota scopes Terminating and NotTerminating', (lab) =>
    checkScopes(
      lab,
      ['Terminating', 'NotTerminating'],
      [unscheduledPod('ends', {}, { activeDeadlineSeconds: 3600 }), unscheduledPod('stays')],
    ),
  ),
  check("a new quota's status is complete at once", async (lab) => {
    const hard = { configmaps: '10', pods: '5', resourcequotas: '1', secrets: '10', services: '10' };
    await createQuota(lab, hard);
    await lab.untilMatches('resourcequotas', 'quota', {
      status: {
        hard,
        used: { configmaps: /\d/, pods: '0', resourcequotas: '1', secrets: /\d/, services: '0' },
      },
    });
  }),
  check('a quota is changed by PUT, and deleted', async (lab) => {
    await createQuota(lab, { cpu: '1', memory: '500Mi' });
    const spec = { hard: { cpu: '2', memory: '1Gi' } };
    await lab.replace('resourcequotas', 'quota', (object) => ({ ...object, spec }));
    expect(await lab.read('resourcequotas', 'quota'), { spec });
    await lab.remove('resourcequotas', 'quota');
    await lab.untilGone('resourcequotas', 'quota');
  }),
  check('quotas are listed over all namespaces, patched, and deleted together', async (lab) => {
    const labels = { lab: lab.id };
    await lab.create('resourcequotas', {
      metadata: { name: 'quota', labels },
      spec: { hard: { pods: '1' } },
    });
    expect(
      (await lab.listInAllNamespaces('resourcequotas', { labelSelector: `lab=${lab.id}` })).items.length,
      1,
    );
    const change = { metadata: { labels: { step: 'two' } }, spec: { hard: { pods: '2' } } };
    expect(await lab.patch('resourcequotas', 'quota', change), change);
    await lab.removeByLabel('resourcequotas', `lab=${lab.id}`);
    await lab.untilListMatches('resourcequotas', undefined, []);
  }),
  check("a quota's status at /status is corrected by the controller", async (lab) => {
    await createQuota(lab, { pods: '5' });
    await untilUsed(lab, { pods: '0' });
    const status = { hard: { pods: '7' } };
    const subresource = { sub: 'status' };
    expect(await lab.patch('resourcequotas', 'quota', { status }, subresource), {
      status,
      spec: { hard: { pods: '5' } },
    });
    const withStatus = (object: object) => ({ ...object, status });
    expect(await lab.replace('resourcequotas', 'quota', withStatus, subresource), {
      status,
      spec: { hard: { pods: '5' } },
    });
    // Without a change of the spec, Kubernetes corrects the status only after five minutes.
    await lab.patch('resourcequotas', 'quota', { spec: { hard: { pods: '6' } } });
    await lab.untilMatches('resourcequotas', 'quota', { status: { hard: { pods: '6' } } });
  }),
  check('a ReplicationController tells that a quota stops it', async (lab) => {
    await createQuota(lab, { pods: '2' });
    await untilUsed(lab, { pods: '0' });
    const { spec } = makeWorkload('few', {}, { schedulerName: 'none' });
    const { template } = propertiesOf(spec);
    await lab.create('replicationcontrollers', {
      metadata: { name: 'few' },
      spec: { replicas: 3, selector: { app: 'few' }, template },
    });
    const hasReplicaFailure = (value: unknown) => JSON.stringify(value ?? []).includes('ReplicaFailure');
    await lab.untilMatches('replicationcontrollers', 'few', { status: { conditions: hasReplicaFailure } });
    await lab.patch('replicationcontrollers', 'few', { spec: { replicas: 2 } });
    await lab.untilMatches('replicationcontrollers', 'few', {
      status: { conditions: (value: unknown) => !hasReplicaFailure(value) },
    });
  }),
];
