// Conformance checks for volume mounts with `subPathExpr`.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect } from '../match.js';
import { exec, runInPod, startPod, untilRunning } from '../pods.js';

const withSubPathExpr = (subPathExpr: string, env: object[] = [{ name: 'FOLDER', value: 'inner' }]) => ({
  env,
  volumeMounts: [
    { name: 'lab', mountPath: '/lab', subPathExpr },
    { name: 'lab', mountPath: '/whole' },
  ],
});
const emptyDir = [{ name: 'lab', emptyDir: {} }];

async function expectConfigError(lab: Lab, value: string): Promise<void> {
  const container = withSubPathExpr('$(FOLDER)', [{ name: 'FOLDER', value }]);
  await startPod(lab, { container, spec: { volumes: emptyDir } });
  await lab.untilMatches('pods', 'pod', {
    status: { containerStatuses: [{ state: { waiting: { reason: 'CreateContainerConfigError' } } }] },
  });
}

/** Kubernetes' conformance suite lists the subPathExpr checks under sig-node. */
const nodeAreaCheck = checkFactoryFor('node');
const needsNodes = { needs: ['nodes'] as const };

export const subPathExprChecks: readonly ConformanceCheck[] = [
  nodeAreaCheck(
    'subPathExpr picks a folder of the volume',
    async (lab) => {
      const command = ['sh', '-c', 'echo hello > "$0"; cat "$1"', '/lab/file', '/whole/inner/file'];
      const text = await runInPod(lab, command, {
        container: withSubPathExpr('$(FOLDER)'),
        spec: { volumes: emptyDir },
      });
      expect(text, 'hello\n');
    },
    needsNodes,
  ),
  nodeAreaCheck('subPathExpr cannot be absolute', (lab) => expectConfigError(lab, '/tmp'), needsNodes),
  nodeAreaCheck('subPathExpr cannot leave the volume', (lab) => expectConfigError(lab, '..'), needsNodes),
  nodeAreaCheck(
    'subPathExpr is corrected by an annotation',
    async (lab) => {
      const env = [
        { name: 'FOLDER', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['folder']" } } },
      ];
      const metadata = { name: 'pod', annotations: { folder: '/bad' } };
      await startPod(lab, {
        metadata,
        container: withSubPathExpr('$(FOLDER)', env),
        spec: { volumes: emptyDir },
      });
      await lab.untilMatches('pods', 'pod', {
        status: { containerStatuses: [{ state: { waiting: { reason: /Error/ } } }] },
      });
      await lab.patch('pods', 'pod', { metadata: { annotations: { folder: 'good' } } });
      await untilRunning(lab);
    },
    { ...needsNodes, limitMs: 90_000 },
  ),
  nodeAreaCheck(
    'subPathExpr stays as the container started',
    async (lab) => {
      const env = [
        { name: 'FOLDER', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['folder']" } } },
      ];
      const metadata = { name: 'pod', annotations: { folder: 'first' } };
      await startPod(lab, {
        metadata,
        container: withSubPathExpr('$(FOLDER)', env),
        spec: { volumes: emptyDir },
      });
      await untilRunning(lab);
      await lab.patch('pods', 'pod', { metadata: { annotations: { folder: 'second' } } });
      await exec(lab, ['sh', '-c', 'echo hello > "$0"', '/lab/file']);
      expect((await exec(lab, ['cat', '/whole/first/file'])).out, 'hello\n');
    },
    needsNodes,
  ),
];
