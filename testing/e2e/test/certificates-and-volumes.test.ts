import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { missingPrograms } from '@kubelab/world/needs';
import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { kubectlSkipReason } from '../src/kubectl.js';
import { mustRun, until } from '../src/run.js';

/** Tests the controllers for CertificateSigningRequests and PersistentVolumes. */
const cluster = embeddedCluster({ nodes: 2 });
t.teardown(() => cluster.remove());

t.before(async () => {
  await cluster.up();
});

t.test('a certificate request that kubectl approves results in a working certificate', async (t) => {
  const skip = kubectlSkipReason() ?? missingPrograms('openssl');
  if (skip !== undefined) return void t.pass(t.name, { skip });
  const kubectl = cluster.kubectl();
  const pathTo = (name: string) => join(cluster.directory, name);
  const subjectArgs = ['-subj', '/O=testers/CN=jane'];
  const curveArgs = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
  const outputArgs = ['-keyout', pathTo('jane.key'), '-out', pathTo('jane.csr')];
  await mustRun('openssl', ['req', '-new', ...curveArgs, '-nodes', ...outputArgs, ...subjectArgs]);
  const csr = {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name: 'jane' },
    spec: {
      request: readFileSync(pathTo('jane.csr')).toString('base64'),
      signerName: 'kubernetes.io/kube-apiserver-client',
      expirationSeconds: 3_600,
      usages: ['client auth'],
    },
  };
  await kubectl.applyText(JSON.stringify(csr));
  t.match(await kubectl('get', 'csr', 'jane'), /Pending/);
  t.match(await kubectl('certificate', 'approve', 'jane'), /certificatesigningrequest.* approved/);
  const certificate = await until(
    'the certificate is issued',
    async () => (await kubectl('get', 'csr', 'jane', '-o=jsonpath={.status.certificate}')) || false,
    { timeoutMs: 30_000 },
  );
  t.match(await kubectl('get', 'csr', 'jane'), /Approved,Issued/);
  writeFileSync(pathTo('jane.crt'), Buffer.from(certificate, 'base64'));
  const certificateText = await mustRun('openssl', [
    'x509',
    '-in',
    pathTo('jane.crt'),
    '-noout',
    '-subject',
    '-ext',
    'extendedKeyUsage',
  ]);
  t.match(certificateText, /O\s*=\s*testers, CN\s*=\s*jane/);
  t.match(certificateText, /TLS Web Client Authentication/);
  t.notMatch(certificateText, /Server Authentication/);

  const credentialFlags = [
    `--client-certificate=${pathTo('jane.crt')}`,
    `--client-key=${pathTo('jane.key')}`,
  ];
  await kubectl('config', 'set-credentials', 'jane', '--embed-certs', ...credentialFlags);
  const forbiddenResult = await kubectl.result(['--user=jane', 'get', 'pods']);
  t.match(forbiddenResult.stderr, /User "jane" cannot list resource "pods"/);
  await kubectl('create', 'rolebinding', 'testers', '--clusterrole=view', '--group=testers');
  t.match((await kubectl.result(['--user=jane', 'get', 'pods'])).stderr, /No resources found/);
});

t.test('a PVC gets a volume on the node of its pod, and the data survive the pod', async (t) => {
  const kubectl = cluster.kubectl();
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'local' },
    provisioner: 'kubelab.dev/local',
    volumeBindingMode: 'WaitForFirstConsumer',
    parameters: { path: join(cluster.directory, 'volumes') },
  };
  const pvc = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: {
      storageClassName: 'local',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Mi' } },
    },
  };
  const buildPod = (name: string, command: string) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      restartPolicy: 'Never',
      containers: [
        {
          name: 'main',
          image: 'busybox',
          args: ['-c', command],
          // Containers that run as processes have no mounts of their own. The runtime instead maps this
          // working directory to the volume's host folder.
          workingDir: '/data',
          volumeMounts: [{ name: 'data', mountPath: '/data' }],
        },
      ],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });
  const apply = async (...items: readonly object[]) => {
    const list = { apiVersion: 'v1', kind: 'List', items };
    await kubectl.applyText(JSON.stringify(list));
  };
  const untilSucceeded = (name: string) =>
    kubectl('wait', '--for=jsonpath={.status.phase}=Succeeded', `pod/${name}`, '--timeout=60s');
  await apply(storageClass, pvc);
  t.equal(
    await kubectl('get', 'pvc', 'data', '-o=jsonpath={.status.phase}'),
    'Pending',
    'the PVC waits for a pod',
  );
  await apply(buildPod('writer', 'echo kept > note'));
  await untilSucceeded('writer');
  t.equal(await kubectl('get', 'pvc', 'data', '-o=jsonpath={.status.phase}'), 'Bound');
  const writerNode = await kubectl('get', 'pod', 'writer', '-o=jsonpath={.spec.nodeName}');
  await kubectl('delete', 'pod', 'writer');

  await apply(buildPod('reader', 'cat note'));
  await untilSucceeded('reader');
  t.equal(await kubectl('logs', 'reader'), 'kept\n');
  t.equal(
    await kubectl('get', 'pod', 'reader', '-o=jsonpath={.spec.nodeName}'),
    writerNode,
    'the pod is scheduled to the node of the volume',
  );

  await kubectl('delete', 'pod', 'reader');
  await kubectl('delete', 'pvc', 'data');
  await until(
    'the PVC and the PV are deleted',
    async () => (await kubectl('get', 'pvc,pv', '-o', 'name')) === '',
    { timeoutMs: 60_000 },
  );
});
