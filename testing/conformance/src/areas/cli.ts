// Conformance checks for kubectl commands. Each check receives a `Lab`: an API client with a separate
// namespace. In check titles, "controller" means a ReplicationController. Test pods are named `pod` by
// default.

import { rm } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { kubectl, kubectlOutput, startKubectl } from '../kubectl.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, formatValue, nslookupAddressPattern } from '../match.js';
import { createUnscheduledPod, runInPod, startPod, untilRunning } from '../pods.js';
import { podTemplate } from '../samples.js';

const baseCheck = checkFactoryFor('cli');
const check = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['kubectl'] });
const checkOnNodes = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['kubectl', 'nodes'] });

function createReplicationController(lab: Lab, replicas: number, podSpec: object = {}) {
  const spec = { replicas, selector: { app: 'web' }, template: podTemplate('web', podSpec) };
  return lab.create('replicationcontrollers', { metadata: { name: 'web', labels: { app: 'web' } }, spec });
}

function runningPods(count: number) {
  return Array.from({ length: count }, () => ({ status: { phase: 'Running' } }));
}

async function checkDescribe(lab: Lab, args: readonly string[], patterns: readonly RegExp[]): Promise<void> {
  const text = await kubectlOutput(lab, ['describe', ...args]);
  for (const pattern of patterns)
    if (!pattern.test(text)) throw new Error(`describe ${args.join(' ')} has no ${pattern}`);
}

/** Starts `kubectl proxy`, waits until it prints its address, and requests /api through the proxy. */
async function checkProxy(
  lab: Lab,
  args: readonly string[],
  parseAddress: (line: string) => object,
): Promise<void> {
  const child = startKubectl(lab, ['proxy', ...args]);
  const line = await new Promise<string>((resolve, reject) => {
    child.stdout.setEncoding('utf8').once('data', resolve);
    child.on('close', (code) => reject(new Error(`kubectl proxy ended with ${code}`)));
  });
  const text = await new Promise<string>((resolve, reject) => {
    const clientRequest = request({ path: '/api/', agent: false, ...parseAddress(line) }, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (chunk) => {
        body += chunk;
      });
      response.on('end', () => resolve(body));
    });
    clientRequest.on('error', reject);
    clientRequest.end();
  });
  expect(JSON.parse(text), { kind: 'APIVersions', versions: ['v1'] });
}

export const cliChecks: readonly ConformanceCheck[] = [
  check('kubectl api-versions lists v1', async (lab) => {
    expect(await kubectlOutput(lab, ['api-versions']), /^v1$/m);
  }),
  check('kubectl cluster-info names the control plane', async (lab) => {
    expect(await kubectlOutput(lab, ['cluster-info']), /Kubernetes control plane.* is running at/);
  }),
  checkOnNodes(
    'kubectl describe tells about pods, controllers, Services, nodes and namespaces',
    async (lab) => {
      await createReplicationController(lab, 1);
      const [pod] = await lab.untilListMatches('pods', 'app=web', runningPods(1));
      await lab.create('services', {
        metadata: { name: 'web' },
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      });
      const { name = '' } = pod?.metadata ?? {};
      const node = String(fieldAt(pod, 'spec.nodeName'));
      await checkDescribe(
        lab,
        ['pod', name],
        [/Labels:\s+app=web/, /Status:\s+Running/, /Controlled By:\s+ReplicationController\/web/],
      );
      await checkDescribe(
        lab,
        ['rc', 'web'],
        [/Selector:\s+app=web/, /Replicas:\s+1 current \/ 1 desired/, /1 Running/],
      );
      await checkDescribe(
        lab,
        ['service', 'web'],
        [/Selector:\s+app=web/, /Type:\s+ClusterIP/, /IP:/, /Endpoints:/],
      );
      await checkDescribe(
        lab,
        ['node', node],
        [/Labels:/, /Conditions:/, /Addresses:/, /Capacity:/, /Kubelet Version:/],
      );
      await checkDescribe(lab, ['namespace', lab.id], [/Labels:/, /Status:\s+Active/]);
    },
  ),
  check('kubectl diff shows another image', async (lab) => {
    const createdPod = await createUnscheduledPod(lab);
    const container = propertiesOf(valueAt(createdPod.spec, 'containers', 0));
    const { apiVersion, kind } = { apiVersion: 'v1', kind: 'Pod' };
    const spec = { ...propertiesOf(createdPod.spec), containers: [{ ...container, image: 'busybox:other' }] };
    const { code, stdout } = await kubectl(lab, ['diff', '-f', '-'], {
      apiVersion,
      kind,
      metadata: { name: 'pod' },
      spec,
    });
    expect([code, stdout], [1, /\+.*busybox:other/]);
  }),
  checkOnNodes('kubectl expose makes Services of a controller and of a Service', async (lab) => {
    await createReplicationController(lab, 1);
    await lab.untilListMatches('pods', 'app=web', runningPods(1));
    await kubectlOutput(lab, ['expose', 'rc', 'web', '--name=first', '--port=1234', '--target-port=6379']);
    await kubectlOutput(lab, [
      'expose',
      'service',
      'first',
      '--name=second',
      '--port=2345',
      '--target-port=6379',
    ]);
    expect(await lab.read('services', 'second'), { spec: { ports: [{ port: 2_345, targetPort: 6_379 }] } });
    const subsets = [{ addresses: [{}], ports: [{ port: 6_379 }] }];
    for (const name of ['first', 'second']) await lab.untilMatches('endpoints', name, { subsets });
  }),
  check('kubectl label sets and removes a label', async (lab) => {
    await createUnscheduledPod(lab);
    await kubectlOutput(lab, ['label', 'pod', 'pod', 'color=red']);
    expect(await kubectlOutput(lab, ['get', 'pods', '-l', 'color=red', '-L', 'color']), /COLOR\s.*\bred\b/s);
    await kubectlOutput(lab, ['label', 'pod', 'pod', 'color-']);
    expect(await lab.read('pods', 'pod'), { metadata: { labels: { color: absent } } });
  }),
  check('kubectl patch annotates the pods of a controller', async (lab) => {
    await createReplicationController(lab, 2, { schedulerName: 'none' });
    const pods = await lab.untilListMatches('pods', 'app=web', [{}, {}]);
    const patch = JSON.stringify({ metadata: { annotations: { x: 'y' } } });
    for (const { metadata } of pods) await kubectlOutput(lab, ['patch', 'pod', metadata.name, '-p', patch]);
    const annotatedPod = { metadata: { annotations: { x: 'y' } } };
    expect((await lab.list('pods')).items, [annotatedPod, annotatedPod]);
  }),
  check('kubectl patch with a dry run changes nothing', async (lab) => {
    await createUnscheduledPod(lab);
    const patch = JSON.stringify({ spec: { containers: [{ name: 'main', image: 'busybox:other' }] } });
    expect(await kubectlOutput(lab, ['patch', 'pod', 'pod', '-p', patch, '--dry-run=server']), /patched/);
    expect(await lab.read('pods', 'pod'), {
      spec: { containers: [{ image: (name: string) => name !== 'busybox:other' }] },
    });
  }),
  checkOnNodes("kubectl replace changes a running pod's image", async (lab) => {
    await kubectlOutput(lab, [
      'run',
      'pod',
      '--image=busybox:1.36',
      '--restart=Never',
      '--',
      'sleep',
      '3600',
    ]);
    await lab.untilMatches('pods', 'pod', { status: { phase: 'Running' } });
    const text = await kubectlOutput(lab, ['get', 'pod', 'pod', '-o', 'json']);
    await kubectlOutput(lab, ['replace', '-f', '-'], text.replaceAll('busybox:1.36', 'busybox:1.37'));
    expect(await lab.read('pods', 'pod'), { spec: { containers: [{ image: 'busybox:1.37' }] } });
  }),
  check('kubectl run makes one pod', async (lab) => {
    await lab.untilMatches('serviceaccounts', 'default', {});
    await kubectlOutput(lab, ['run', 'one', '--restart=Never', '--image=busybox:1.36']);
    expect(await lab.read('pods', 'one'), {
      spec: { restartPolicy: 'Never', containers: [{ image: 'busybox:1.36' }] },
    });
  }),
  check('kubectl version tells both versions', async (lab) => {
    const text = await kubectlOutput(lab, ['version']);
    expect(text, /Client Version: /);
    expect(text, /Server Version: /);
  }),
  check('kubectl proxy listens on a Unix socket', async (lab) => {
    const socketPath = join(tmpdir(), `${lab.id}.sock`);
    lab.onTeardown(() => rm(socketPath, { force: true }));
    await checkProxy(lab, [`--unix-socket=${socketPath}`], () => ({ socketPath }));
  }),
  check('kubectl proxy picks a port', (lab) =>
    checkProxy(lab, ['--port=0'], (line) => {
      const [, port] = /127\.0\.0\.1:(\d+)/.exec(line) ?? [];
      if (port === undefined) throw new Error(`no port in ${formatValue(line)}`);
      return { host: '127.0.0.1', port: Number(port) };
    }),
  ),
  checkOnNodes('kubectl makes and ends a controller with two pods', async (lab) => {
    await lab.untilMatches('serviceaccounts', 'default', {});
    const spec = { replicas: 2, selector: { app: 'web' }, template: podTemplate('web') };
    const manifest = { apiVersion: 'v1', kind: 'ReplicationController', metadata: { name: 'web' }, spec };
    await kubectlOutput(lab, ['create', '-f', '-'], manifest);
    await lab.untilListMatches('pods', 'app=web', runningPods(2));
    await kubectlOutput(lab, ['delete', '--grace-period=0', '--force', '-f', '-'], manifest);
    await lab.untilListMatches('pods', 'app=web', []);
  }),
  checkOnNodes('kubectl scales a controller down and up', async (lab) => {
    await createReplicationController(lab, 2);
    for (const count of [2, 1, 2]) {
      await kubectlOutput(lab, ['scale', 'rc', 'web', `--replicas=${count}`, '--timeout=30s']);
      await lab.untilListMatches('pods', 'app=web', runningPods(count));
    }
  }),
  checkOnNodes('kubectl logs cuts the log', async (lab) => {
    await runInPod(lab, ['sh', '-c', 'echo one; echo two']);
    const readLogs = (...args: string[]) => kubectlOutput(lab, ['logs', 'pod', ...args]);
    expect(await readLogs('--tail=1'), 'two\n');
    expect(await readLogs('--limit-bytes=1'), 'o');
    expect(await readLogs('--tail=1', '--timestamps'), /^\d{4}-\d\d-\d\dT\S+ two\n$/);
    await lab.sleep(1_500);
    expect(await readLogs('--since=1s'), '');
    expect(await readLogs('--since=24h'), 'one\ntwo\n');
  }),
  baseCheck(
    'a guestbook finds its database by name',
    async (lab) => {
      await startPod(lab, { name: 'store' });
      await untilRunning(lab, 'store');
      await lab.create('services', {
        metadata: { name: 'store' },
        spec: { selector: { app: 'store' }, ports: [{ port: 80 }] },
      });
      const name = `store.${lab.id}.svc.cluster.local`;
      expect(await runInPod(lab, ['nslookup', name]), nslookupAddressPattern);
    },
    { needs: ['nodes', 'DNS'] },
  ),
];
