// Edge cases of controllers. Each scenario runs on Kubernetes and on kubelab, and the results are compared.
// ../api/script.ts describes the step notation. $NS is the namespace of the scenario. `quiet` omits the body
// of a successful response. `settle` waits until objects stop changing. `phase`, `condition` and `gone` wait
// for an object to reach that state.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Pod } from '@kubelab/api';
import type { Scenario } from '../../contract.js';
import { bindingsPath, policiesPath } from '../api/admission.js';
import { runScript, scriptedScenario, unscheduledWorkloadSpec } from '../api/script.js';
import { podYaml, pvcSpec } from './script-fragments.js';

const createDaemonSet = (
  image: string,
) => `POST apps/v1/daemonsets quiet {metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
          updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}, template: {metadata: {labels: {app: web}}, spec:
          {containers: [{name: c, image: ${image}}]}}}}`;

/**
 * A DaemonSet adopts an outdated ready pod `m` and an up-to-date unready pod `name`. Both are created in the
 * same second, so only their names can order them.
 */
const sameAgePodsScenario = (name: string): Scenario => ({
  name: `daemonset-tie-${name}`,
  async run(session) {
    const makeOrphanPod = (podName: string, image: string, generation: string) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: podName, labels: { app: 'web', 'pod-template-generation': generation } },
      spec: { nodeName: 'node-0', containers: [{ name: 'c', image }] },
    });
    await sleep(1_000 - (Date.now() % 1_000));
    await Promise.all([
      session.create(makeOrphanPod('m', 'web', '0')),
      session.create(makeOrphanPod(name, 'unready', '1')),
    ]);
    const pods = await session.list<Pod>('pods');
    session.record('seconds', new Set(pods.map(({ metadata }) => metadata.creationTimestamp)).size);
    await runScript(
      session,
      `
        phase pods/m Running
        ${createDaemonSet('unready')}
        settle
        settle
        GET apps/v1/daemonsets/web table`,
    );
  },
});

const rollBack = (revision: number) => `MERGE apps/v1/deployments/a quiet {metadata: {annotations:
      {deprecated.deployment.rollback.to: '${revision}'}}}
    settle`;

export const controllerScenarios: readonly Scenario[] = [
  scriptedScenario(
    'deployment-rollback-annotation',
    `
    POST apps/v1/deployments quiet {metadata: {name: a, annotations: {a: b}}, spec: {replicas: 0, ${unscheduledWorkloadSpec}}}
    settle
    ${rollBack(0)}
    MERGE apps/v1/deployments/a quiet {metadata: {annotations: {a: c}}, spec: {template: {spec: {hostname: a}}}}
    settle
    ${rollBack(2)}
    ${rollBack(7)}
    ${rollBack(0)}
    snapshot undone`,
  ),
  scriptedScenario(
    'volume-reserved-in-other-mode',
    `
    POST v1/persistentvolumeclaims quiet {metadata: {name: a}, spec: {storageClassName: '', ${pvcSpec('1Pi')}}}
    settle
    POST /api/v1/persistentvolumes quiet {metadata: {name: $NS}, spec: {volumeMode: Block, capacity: {storage: 1Pi}, accessModes:
      [ReadWriteOnce], csi: {driver: a, volumeHandle: a}, claimRef: {namespace: $NS, name: a, uid: $UID(persistentvolumeclaims/a)}}}
    snapshot refused Event:FailedBinding`,
  ),
  sameAgePodsScenario('a'),
  sameAgePodsScenario('z'),
  {
    name: 'daemonset-surge-of-three',
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b', 'c']) await session.kubelet.addNode(name);
      await runScript(
        session,
        `
        ${createDaemonSet('web')}
        settle
        STRATEGIC apps/v1/daemonsets/web quiet {spec: {template: {spec: {containers: [{name: c, image: unready}]}}}}
        settle
        GET apps/v1/daemonsets/web table`,
      );
    },
  },
  scriptedScenario(
    'namespace-refused-deletions',
    `
    POST ${policiesPath} quiet {metadata: {name: $NS}, spec: {validations: [{expression: 'false'}], matchConstraints: {namespaceSelector:
      {matchLabels: {kubernetes.io/metadata.name: $NS}}, resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [DELETE],
      resources: [pods, secrets]}]}}}
    POST ${bindingsPath} quiet {metadata: {name: $NS}, spec: {policyName: $NS, validationActions: [Deny]}}
    POST v1/pods quiet ${podYaml()}
    POST v1/secrets quiet {metadata: {name: a}}
    POST v1/configmaps quiet {metadata: {name: a}}
    settle
    settle
    DELETE /api/v1/namespaces/$NS quiet
    condition namespaces/$NS ContentDeletionFailed
    settle
    GET /api/v1/namespaces/$NS
    GET v1/configmaps/a
    DELETE ${bindingsPath}/$NS quiet
    gone namespaces/$NS`,
  ),
  {
    name: 'system-objects-return',
    exclusive: true,
    slow: true,
    async run(session) {
      const path = '/api/v1/namespaces/default/services/kubernetes';
      await session.request({ method: 'DELETE', path, select: ({ code }) => code });
      await session.delete('flowschemas/probes');
      // Kubernetes recreates the `kubernetes` Service within ten seconds, and the FlowSchema within a minute.
      await sleep(12_000);
      await session.until('the FlowSchema returns', () => session.get('flowschemas/probes'), 90_000);
      await session.request({ path, select: ({ code }) => code });
    },
  },
];
