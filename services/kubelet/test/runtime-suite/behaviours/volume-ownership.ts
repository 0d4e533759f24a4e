import assert from 'node:assert/strict';
import { chmod, mkdir, stat, symlink, writeFile } from 'node:fs/promises';
import { localProvisioner, type PodSpec, provisionedByAnnotation, type Volume } from '@kubelab/api';
import type { Behaviour } from '../behaviour.js';
import { scriptContainer, type TestNode, TestPod } from '../harness.js';

/** The runtimes that skip these tests, with the reason. */
const unsupportedBy = { process: 'everything runs as the kubelet’s user' };

/** Runs a shell script in a pod that mounts `volume` at /v, and returns its output. */
function runWithVolume(
  node: TestNode,
  name: string,
  scriptText: string,
  { volume, subPath, ...spec }: Partial<PodSpec> & { volume: Omit<Volume, 'name'>; subPath?: string },
): Promise<string> {
  const volumeMounts = [{ name: 'v', mountPath: '/v', ...(subPath === undefined ? {} : { subPath }) }];
  return TestPod.create(node, name, {
    restartPolicy: 'Never',
    volumes: [{ name: 'v', ...volume }],
    containers: [scriptContainer(`exec 2>&1; cd /v; ${scriptText}`, { volumeMounts })],
    ...spec,
  }).output();
}

/** Creates a PersistentVolume and a PVC that is bound to it. Returns the volume source for a pod spec. */
export function createBoundPvc({ api }: TestNode, name: string, spec: object, annotations = {}) {
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, annotations }, spec };
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: 'default' },
    spec: { volumeName: name },
    status: { phase: 'Bound' },
  };
  api.put('persistentvolumes', volume);
  api.put('persistentvolumeclaims', claim);
  return { persistentVolumeClaim: { claimName: name } };
}

/** Tests of the owners and modes of files in volumes. Expected values follow Kubernetes' pkg/volume. */
export const volumeOwnership: readonly Behaviour[] = [
  {
    name: 'the image’s user can read a token; runAsUser or fsGroup restrict it to that user or group',
    unsupportedBy,
    run: async (node) => {
      // The test's API responds to a TokenRequest with the fields of the stored object.
      const status = { token: 'secret', expirationTimestamp: '2100-01-01T00:00:00Z' };
      const metadata = { name: 'default', namespace: 'default' };
      const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata, status };
      node.api.put('serviceaccounts', account);
      const volume = { projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } };
      const readPermissions = (name: string, spec: Partial<PodSpec>) =>
        runWithVolume(node, name, 'stat -L -c "%u %g %a" token; test -r token || echo denied', {
          volume,
          ...spec,
        });
      const otherUserContainer = scriptContainer('true', { name: 'init', securityContext: { runAsUser: 7 } });
      const output = await Promise.all([
        readPermissions('token-any', {}),
        readPermissions('token-user', { securityContext: { runAsUser: 1000 } }),
        readPermissions('token-group', { securityContext: { fsGroup: 2000 } }),
        readPermissions('token-users', {
          securityContext: { runAsUser: 1000 },
          initContainers: [otherUserContainer],
        }),
      ]);
      // Each pod prints the uid, gid and mode of the token file.
      assert.deepEqual(output, ['0 0 644\n', '1000 0 600\n', '0 2000 640\n', '0 0 644\n']);
    },
  },
  {
    name: 'files of a Secret belong to root and to fsGroup, which may read them',
    unsupportedBy,
    run: async (node) => {
      const metadata = { name: 'tls', namespace: 'default' };
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { key: btoa('hush') } };
      node.api.put('secrets', secret);
      const items = [{ key: 'key', path: 'tls/key' }];
      const output = await runWithVolume(
        node,
        'secret-owner',
        'stat -L -c "%u %g %a" tls tls/key; cat tls/key',
        {
          volume: { secret: { secretName: 'tls', items, defaultMode: 0o400 } },
          securityContext: { runAsUser: 1000, fsGroup: 2000 },
        },
      );
      assert.equal(output, '0 2000 2755\n0 2000 440\nhush');
    },
  },
  {
    name: 'every user of a pod can write to a PVC from the local provisioner',
    unsupportedBy,
    run: async (node) => {
      const hostPath = { path: `${node.directory}/volumes/pvc-open`, type: 'DirectoryOrCreate' };
      const volume = createBoundPvc(
        node,
        'pvc-open',
        { hostPath },
        { [provisionedByAnnotation]: localProvisioner },
      );
      const securityContext = { runAsUser: 1000 };
      assert.equal(
        await runWithVolume(node, 'claim', 'touch x; stat -c %a .', { volume, securityContext }),
        '777\n',
      );
      assert.equal((await stat(`${node.directory}/volumes`)).mode & 0o777, 0o700, 'owner only');
    },
  },
  {
    name: 'fsGroup owns the files of a local volume; OnRootMismatch skips a volume whose root it owns',
    unsupportedBy,
    run: async (node) => {
      const path = `${node.directory}/local`;
      const outsideFile = `${node.directory}/beside-local`;
      await mkdir(path, { mode: 0o700 });
      for (const file of [`${path}/old`, outsideFile]) await writeFile(file, '', { mode: 0o600 });
      await symlink(outsideFile, `${path}/link`);
      const volume = createBoundPvc(node, 'local', { local: { path } });
      const readPermissions = async (fsGroupChangePolicy: string) => {
        const securityContext = { runAsUser: 1000, fsGroup: 2000, fsGroupChangePolicy };
        const scriptText = 'touch new; stat -c "%u %g %a" . old';
        const output = await runWithVolume(node, `local-${node.pods.length}`, scriptText, {
          volume,
          securityContext,
        });
        await node.deletePods();
        return output;
      };
      assert.equal(await readPermissions('OnRootMismatch'), '0 2000 2770\n0 2000 660\n');
      await chmod(`${path}/old`, 0o600);
      assert.equal(await readPermissions('OnRootMismatch'), '0 2000 2770\n0 2000 600\n');
      assert.equal(await readPermissions('Always'), '0 2000 2770\n0 2000 660\n');
      const podUsingVolume = TestPod.create(node, 'local-user', {
        securityContext: { fsGroup: 2000 },
        volumes: [{ name: 'v', ...volume }],
        containers: [
          scriptContainer('chmod 600 /v/old; echo changed; exec sleep 300', {
            volumeMounts: [{ name: 'v', mountPath: '/v' }],
          }),
        ],
      });
      await podUsingVolume.untilLogged('changed');
      assert.equal(
        await readPermissions('Always'),
        '0 2000 2770\n0 2000 600\n',
        'no change while the volume is in use',
      );
      const { gid, mode } = await stat(outsideFile);
      assert.deepEqual([gid, mode & 0o777], [0, 0o600], 'links are not followed');
    },
  },
  {
    name: 'a new subPath has the mode and the group of its volume',
    unsupportedBy,
    run: async (node) => {
      const readPermissions = (name: string, securityContext: object) =>
        runWithVolume(node, name, 'touch x; stat -c "%g %a" .', {
          volume: { emptyDir: {} },
          subPath: 'a/b',
          securityContext,
        });
      const output = await Promise.all([
        readPermissions('sub-path-user', { runAsUser: 1000 }),
        readPermissions('sub-path-group', { runAsUser: 1000, fsGroup: 2000 }),
      ]);
      assert.deepEqual(output, ['0 777\n', '2000 2777\n']);
    },
  },
];
