// Tests volumes that can lose their unsynced writes, in a real cluster. The kubelet's tests cover the file
// system itself.

import { existsSync } from 'node:fs';
import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { heal, inject, waitOptions } from '../src/fault-contract/on-cluster.js';
import { mustRun, until } from '../src/run.js';

const storage = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: tracked}
provisioner: disk.csi.kubelab.dev
parameters: {powerLoss: "true", likeCloud: "true"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: tracked, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`;

/** The pod is named after its node. */
const podOn = (node: string): string => `
apiVersion: v1
kind: Pod
metadata: {name: ${node}}
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 1000, fsGroup: 2000}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
  - {name: main, image: kubelab/node, command: [sleep, "999"], volumeMounts: [{name: data, mountPath: /data}]}`;

t.test('only a power-off with --drop-unsynced loses writes', { timeout: 300_000 }, async (t) => {
  if (process.getuid?.() !== 0) return void t.pass(t.name, { skip: 'needs root' });
  if (!existsSync('/dev/fuse')) return void t.pass(t.name, { skip: 'needs /dev/fuse' });
  const processes = testCluster({ port: 19_743, nodes: 2, config: unreplicatedConfig });
  t.teardown(() => processes.remove());
  await processes.up('--runtime', 'namespace');
  const cluster = { ...processes, kubectl: processes.kubectl() };
  const { kubelab, kubectl } = cluster;
  const create = async (yaml: string) =>
    t.equal((await kubectl.result(['create', '-f', '-'], yaml)).stderr, '');
  const shell = async (pod: string, script: string): Promise<string> => {
    await until(`${pod} runs`, () => kubectl('exec', pod, '--', 'echo', 'running'), waitOptions);
    return (await kubectl('exec', pod, '--', 'sh', '-ec', `cd /data; ${script}`)).trim();
  };
  await create(storage);
  await create(podOn('node-2'));
  t.equal(await shell('node-2', 'ls; stat -c %u:%g:%a .; echo kept >log'), 'lost+found\n0:2000:2775');
  await heal(cluster, (await inject(cluster, 'power-off node-2')).id);

  await shell('node-2', 'echo synced >>log; sync log; echo lost >>log');
  const { id, volumes } = await inject(cluster, 'power-off node-2 --drop-unsynced');
  t.match(volumes, [{ name: /^pvc-/, droppedBytes: 5 }]);
  await kubectl('taint', 'node', 'node-2', 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute');
  await kubectl('delete', 'pod', 'node-2', '--force', '--ignore-not-found');
  await create(podOn('node-1'));
  t.equal(await shell('node-1', 'cat log'), 'kept\nsynced', 'the disk moves without the lost write');
  await heal(cluster, id);

  const pids = (await cluster.components()).flatMap(({ pid }) => pid ?? []);
  const supervisorPid = Number(await mustRun('ps', ['-o', 'ppid=', '-p', String(pids[0])]));
  for (const pid of [supervisorPid, ...pids]) process.kill(pid, 'SIGKILL');
  await kubelab('down');
  const processesAndMounts = await mustRun('sh', ['-c', 'ps -eww -o args; cat /proc/mounts']);
  t.notMatch(
    processesAndMounts,
    `${cluster.dataDirectory}/node-1/power-loss`,
    'a killed cluster is cleaned up',
  );
});
