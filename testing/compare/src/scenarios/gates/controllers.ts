// Controller and scheduler features that need a feature gate in Kubernetes 1.34. Each scenario runs on
// Kubernetes and on kubelab, and the results are compared. `covers` lists the controllers under test.

import type { Scenario } from '../../contract.js';
import { deviceTaintScenario } from '../scheduler/devices.js';
import { storageScoreScenario } from '../scheduler/volumes.js';

export const gatedControllerScenarios: readonly Scenario[] = [
  deviceTaintScenario,
  storageScoreScenario,
  {
    name: 'terminating-replicas',
    covers: ['deployment', 'replicaset'],
    async run(session) {
      const recordReplicaCounts = async () => {
        await session.settle();
        await session.kubectl(
          'get deploy,rs -o custom-columns=A:.status.replicas,B:.status.terminatingReplicas',
        );
      };
      await session.kubectl('create deployment web --image=web --replicas=3');
      await recordReplicaCounts();
      await session.kubelet.holdTermination(true);
      await session.kubectl('scale deployment web --replicas=1');
      await recordReplicaCounts();
      await session.kubelet.holdTermination(false);
      await recordReplicaCounts();
    },
  },
  {
    name: 'published-trust-bundle',
    covers: ['kube-apiserver-serving-clustertrustbundle-publisher'],
    async run(session) {
      const servingBundles =
        'clustertrustbundles --field-selector=spec.signerName=kubernetes.io/kube-apiserver-serving';
      await session.settle();
      await session.kubectl([
        ...`get ${servingBundles} -o`.split(' '),
        'go-template={{range .items}}{{len .metadata.name}}{{end}}',
      ]);
    },
  },
];
