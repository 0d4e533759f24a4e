import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, type TestNode, TestPod } from '../harness.js';
import { createBoundPvc } from './volume-ownership.js';

const neverRestart = { restartPolicy: 'Never' };
const createPod = TestPod.create;

/**
 * Creates a pod that mounts the host's /dev read-only, and prints the mount options of the nested /dev/shm
 * mount.
 */
const createReadOnlyPod = (node: TestNode, name: string, recursiveReadOnly: string) =>
  createPod(node, name, {
    ...neverRestart,
    volumes: [{ name: 'dev', hostPath: { path: '/dev' } }],
    containers: [
      scriptContainer('grep " /mounted/shm " /proc/mounts | tail -n 1; echo end', {
        volumeMounts: [{ name: 'dev', mountPath: '/mounted', readOnly: true, recursiveReadOnly }],
      }),
    ],
  });

const createAppArmorPod = (node: TestNode, name: string) =>
  createPod(node, name, {
    securityContext: { appArmorProfile: { type: 'Localhost', localhostProfile: 'kubelab-test-absent' } },
    containers: [scriptContainer('true')],
  });

/**
 * Tests of less common pod spec fields, run against each container runtime. A runtime in `unsupportedBy`
 * skips a test. A runtime in `rejectedBy` must reject the pod with a matching event.
 */
export const podSettingBehaviours: readonly Behaviour[] = [
  {
    name: 'a container’s own restartPolicy and restartPolicyRules override the pod’s policy',
    run: async (node) => {
      const restartPolicyRules = [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }];
      const pod = createPod(node, 'restart-rules', {
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [
          scriptContainer('[ -e ran ] && exit 1; touch ran; exit 42', {
            restartPolicy: 'Never',
            restartPolicyRules,
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
            workingDir: '/data',
          }),
        ],
      });
      await pod.until('failed', () => pod.apiObject?.status?.phase === 'Failed');
      assert.deepEqual(
        [pod.containerStatus()?.restartCount, pod.containerStatus()?.state?.terminated?.exitCode],
        [1, 1],
      );
    },
  },
  {
    name: 'env: resources of another container, limits of the pod, and names that begin with a digit',
    run: async (node) => {
      const metadata = { name: 'digits', namespace: 'default' };
      const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { '2FA': 'on' } };
      node.api.put('configmaps', configMap);
      const initCpuLimit = { containerName: 'init', resource: 'limits.cpu', divisor: '1m' };
      const env = [
        { name: 'CPU', valueFrom: { resourceFieldRef: initCpuLimit } },
        { name: 'MEMORY', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } },
        { name: 'TEXT', value: '$(constructor)' },
      ];
      const pod = createPod(node, 'more-env', {
        ...neverRestart,
        resources: { limits: { memory: '200Mi' } },
        initContainers: [
          scriptContainer('true', {
            name: 'init',
            resources: { limits: { cpu: '4001m' }, requests: { cpu: '1m' } },
          }),
        ],
        containers: [
          { name: 'main', command: ['env'], env, envFrom: [{ configMapRef: { name: 'digits' } }] },
        ],
      });
      const lines = (await pod.output()).split('\n');
      for (const line of ['CPU=4001', 'MEMORY=200', 'TEXT=$(constructor)', '2FA=on'])
        assert.ok(lines.includes(line), `${line} in ${lines.join(' ')}`);
    },
  },
  {
    name: 'a pod runs with empty seLinuxOptions, and with a missing Secret that it does not mount',
    run: async (node) => {
      const pod = createPod(node, 'harmless', {
        ...neverRestart,
        volumes: [{ name: 'unused', secret: { secretName: 'absent' } }],
        containers: [scriptContainer('echo runs', { securityContext: { seLinuxOptions: {} } })],
      });
      assert.equal(await pod.output(), 'runs\n');
    },
  },
  {
    name: 'a PVC with readOnly cannot be written to',
    rejectedBy: { process: /cannot enforce readOnly for the volume "data"/ },
    createRejectedPod: (node, name) => {
      const { persistentVolumeClaim } = createBoundPvc(node, name, { local: { path: node.directory } });
      return createPod(node, name, {
        volumes: [{ name: 'data', persistentVolumeClaim: { ...persistentVolumeClaim, readOnly: true } }],
        containers: [scriptContainer('true', { volumeMounts: [{ name: 'data', mountPath: '/data' }] })],
      });
    },
    run: async (node) => {
      const path = `${node.directory}/read-only-claim`;
      await mkdir(path);
      const { persistentVolumeClaim } = createBoundPvc(node, 'read-only', { local: { path } });
      const pod = createPod(node, 'read-only-claim', {
        ...neverRestart,
        volumes: [{ name: 'data', persistentVolumeClaim: { ...persistentVolumeClaim, readOnly: true } }],
        containers: [
          scriptContainer('touch /data/x', { volumeMounts: [{ name: 'data', mountPath: 'data' }] }),
        ],
      });
      assert.match(await pod.output(), /Read-only file system/);
    },
  },
  {
    name: 'recursiveReadOnly: mounts below a volume are read-only too (containerd 2 and later)',
    sinceContainerd: '2.0',
    rejectedBy: { process: /cannot enforce readOnly/, cri: /recursiveReadOnly/ },
    createRejectedPod: (node, name) => createReadOnlyPod(node, name, 'Enabled'),
    run: async (node) => {
      assert.match(await createReadOnlyPod(node, 'recursive', 'Enabled').output(), / ro,.*\nend\n/);
    },
  },
  {
    name: 'recursiveReadOnly: IfPossible applies as far as the runtime supports it',
    rejectedBy: { process: /cannot enforce readOnly/ },
    createRejectedPod: (node, name) => createReadOnlyPod(node, name, 'IfPossible'),
    run: async (node) => {
      assert.match(await createReadOnlyPod(node, 'if-possible', 'IfPossible').output(), /end\n/);
    },
  },
  {
    name: 'a container does not start without its localhost AppArmor profile',
    run: async (node) => {
      const pod = createAppArmorPod(node, 'apparmor');
      const isStartOutcome = (text: string) => /^(Failed|Started) /.test(text);
      assert.match(
        await pod.until('refused', () => pod.events().find(isStartOutcome)),
        /^Failed .*apparmor/is,
      );
    },
  },
];
