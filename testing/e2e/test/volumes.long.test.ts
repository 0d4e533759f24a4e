import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { runLab } from '../src/labs.js';
import { until } from '../src/run.js';

/**
 * Tests how the `disk` volumes of kubelab's cloud provider move between nodes, with real kubelets and the
 * real volume driver.
 */
const cluster = testCluster({ port: 14_843, nodes: 2 });
const waitOptions = { timeoutMs: 90_000 };

t.teardown(() => cluster.remove());
t.before(() => cluster.up());

t.test('the lab "moving-disk" passes', { timeout: 240_000 }, (t) => runLab(t, cluster, 'moving-disk'));

/**
 * A pod, named after its node, that appends the node name and its PID to a file. The file stays open, so the
 * pod can write until it is killed.
 */
const writerPod = (node: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: node },
  spec: {
    nodeName: node,
    terminationGracePeriodSeconds: 0,
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    containers: [
      {
        name: 'writer',
        image: 'kubelab/node',
        command: ['sh', '-c', `exec >>"$0"; while :; do echo ${node} $$$$; sleep 0.1; done`, '/data/log'],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
  },
});
const pvc = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: {
    storageClassName: 'disk',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  },
};

t.test('the pod of a paused kubelet is stopped before its disk moves', { timeout: 240_000 }, async (t) => {
  const kubectl = cluster.kubectl();
  const createObject = async (object: object) =>
    t.equal((await kubectl.result(['create', '-f', '-'], JSON.stringify(object))).stderr, '');
  await createObject(pvc);
  await createObject(writerPod('node-2'));
  const uid = (await kubectl.json('get', 'pvc', 'data')).at('metadata.uid');
  const logPath = join(cluster.dataDirectory, `volumes/disks/pvc-${uid}/log`);
  /** Returns `NODE PID` for each successive writer of the log, without consecutive duplicates. */
  const readWriterSequence = () => {
    const lines = existsSync(logPath) ? readFileSync(logPath, 'utf8').split('\n').slice(0, -1) : [];
    return lines.filter((line, index) => line !== lines[index - 1]);
  };
  await until('the first pod writes', async () => readWriterSequence().length === 1, waitOptions);
  await createObject(writerPod('node-1'));
  const explainSecondPod = async () => (await cluster.kubelabResult('why', 'node-1')).stdout;
  await until('the second pod waits', async () => /Multi-Attach/.test(await explainSecondPod()), waitOptions);
  t.match(await explainSecondPod(), /data +disk +still attached to node-2/);

  await cluster.kubelab('pause', 'node-2');
  await kubectl('taint', 'node', 'node-2', 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute');
  // The pod garbage collector would wait for 40 s, until the node counts as not ready.
  await kubectl('delete', 'pod', 'node-2', '--force', '--ignore-not-found');
  await until('the second pod writes', async () => readWriterSequence().length > 1, waitOptions);
  const [, oldPid] = readWriterSequence()[0]?.split(' ') ?? [];
  // State Z (zombie) means that the process has exited. A process that no longer exists is treated the same
  // way.
  const processStat = existsSync(`/proc/${oldPid}`) ? readFileSync(`/proc/${oldPid}/stat`, 'utf8') : ') Z';
  t.match(processStat, /\) Z/, 'the old writer has exited');

  await cluster.kubelab('resume', 'node-2');
  const isDiskReleased = async () =>
    (await kubectl.json('get', 'node', 'node-2')).at('status.volumesInUse') === undefined;
  await until('the old node has released the disk', isDiskReleased, waitOptions);
  t.strictSame(
    readWriterSequence().map((line) => line.split(' ')[0]),
    ['node-2', 'node-1'],
  );
  await kubectl('delete', 'pod/node-1', 'pvc/data');
  await until('the disk is deleted', async () => !existsSync(logPath), waitOptions);
});
