// Tests pod isolation, networking, images and node failures on a shared Docker Compose cluster. The
// `machine-N` container holds the network of `node-N`, at the subnet's address 100 + N. The Docker host has
// the address 1.

import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Test } from 'tap';
import { writeOciLayout } from '../src/machine-images.js';
import { mustRun, run, until } from '../src/run.js';
import { greeterImage } from '../systems/images.js';
import { type ClusterTest, type ComposeCluster, docker, waitTimeoutMs } from './compose-cluster.js';

const waitOptions = { timeoutMs: waitTimeoutMs };
const echoContainer = { name: 'main', image: 'kubelab/echo' };

/** Starts one pod per entry of `specs`, and deletes them after the test. */
async function startPods(t: Test, { kubectl }: ComposeCluster, specs: Readonly<Record<string, object>>) {
  const podNames = Object.keys(specs);
  const items = Object.entries(specs).map(([name, spec]) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    // Without the toleration, a node that is down for a while would lose its pods.
    spec: { terminationGracePeriodSeconds: 0, tolerations: [{ operator: 'Exists' }], ...spec },
  }));
  t.teardown(() => kubectl('delete', 'pod', ...podNames));
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  t.match(await kubectl.result(['create', '-f', '-'], list), { code: 0 });
  await kubectl('wait', '--for=condition=Ready', `--timeout=${waitTimeoutMs}ms`, 'pod', ...podNames);
}

const readPodField = async ({ kubectl }: ComposeCluster, pod: string, path: string) =>
  (await kubectl.json('get', 'pod', pod)).at(path);

/** Requests a URL from inside a pod that runs the echo image, and returns the body. */
function fetchFromPod({ kubectl }: ComposeCluster, pod: string, url: string): Promise<string> {
  const script =
    'fetch(process.argv[1], { signal: AbortSignal.timeout(2000) }).then((r) => r.text()).then(console.log)';
  return kubectl('exec', pod, '--', 'node', '-e', script, url);
}

const isolationTest: ClusterTest = {
  title: "containers run under Docker's seccomp filter, also with shared PIDs or a user namespace",
  run: async (t, cluster) => {
    await startPods(t, cluster, {
      plain: { containers: [echoContainer] },
      'shared-pids': { shareProcessNamespace: true, containers: [echoContainer] },
      'own-users': { hostUsers: false, containers: [echoContainer] },
    });
    const script = 'grep -E "^(Seccomp|NoNewPrivs):" /proc/self/status; ls /';
    for (const pod of ['plain', 'shared-pids', 'own-users']) {
      const output = await cluster.kubectl('exec', pod, '--', 'sh', '-c', script);
      t.match(output, /NoNewPrivs:\s0\nSeccomp:\s2\n/, pod);
      t.notMatch(output, /^(pki|data|certs\.d)$/m, "the container sees none of its node's folders");
    }
  },
};

const limitsTest: ClusterTest = {
  title: 'a pod reads its own limits, and an Event names a capability that the node lacks',
  run: async (t, cluster) => {
    const resources = { limits: { cpu: '900m', memory: '256Mi' } };
    const securityContext = { capabilities: { add: ['IPC_LOCK'] } };
    await startPods(t, cluster, {
      limited: { containers: [{ ...echoContainer, resources, securityContext }] },
    });
    const script =
      'node -p "process.constrainedMemory()"; cd /sys/fs/cgroup; cat cpu.max || cat cpu/cpu.cfs_quota_us';
    // The expected values are 256Mi in bytes, and 900m as a CFS quota in microseconds.
    t.match(await cluster.kubectl('exec', 'limited', '--', 'sh', '-c', script), /^268435456\n90000\s/);
    const events = await cluster.kubectl('get', 'events', '--field-selector=reason=NotEnforced');
    t.match(events, /runs without IPC_LOCK.*cap_add: \[IPC_LOCK\]/);
  },
};

const networkTest: ClusterTest = {
  title: 'pod-to-pod traffic keeps its source IP, and outbound traffic is masqueraded as the node',
  run: async (t, cluster) => {
    const externalServer = createServer(
      (request, response) => void response.end(request.socket.remoteAddress),
    );
    await new Promise<void>((resolve) => externalServer.listen(0, `${cluster.subnetPrefix}.1`, resolve));
    t.teardown(() => externalServer.close());
    await startPods(t, cluster, {
      client: { nodeName: 'node-1', dnsPolicy: 'Default', containers: [echoContainer] },
      server: { nodeName: 'node-2', containers: [{ name: 'main', image: 'nginx' }] },
    });
    const { port } = propertiesOf(externalServer.address());
    t.equal(
      await fetchFromPod(cluster, 'client', `http://${cluster.subnetPrefix}.1:${port}`),
      `${cluster.subnetPrefix}.101\n`,
    );
    const lookupScript = "dns.promises.resolve4('machine-2').then(console.log)";
    const resolvedIps = await cluster.kubectl('exec', 'client', '--', 'node', '-e', lookupScript);
    t.match(
      resolvedIps,
      `${cluster.subnetPrefix}.102`,
      "with dnsPolicy Default, a pod uses its node's DNS resolver",
    );
    const url = `http://${await readPodField(cluster, 'server', 'status.podIP')}`;
    t.match(await fetchFromPod(cluster, 'client', url), 'Welcome to nginx');
    const clientIp = await readPodField(cluster, 'client', 'status.podIP');
    const isLogged = async () => (await cluster.kubectl('logs', 'server')).includes(`${clientIp} - `);
    await until("nginx logs the client's own address", isLogged, waitOptions);

    const machine = await cluster.containerIdOf('machine-1');
    await docker('network', 'disconnect', cluster.network, machine);
    await docker('network', 'connect', '--ip', `${cluster.subnetPrefix}.101`, cluster.network, machine);
    await t.resolves(until('the routes are back', () => fetchFromPod(cluster, 'client', url), waitOptions));
    await cluster.untilReady();
  },
};

const podFaultsTest: ClusterTest = {
  title: 'a partition and a delay affect pods on different nodes',
  run: async (t, cluster) => {
    await startPods(t, cluster, {
      near: { nodeName: 'node-1', containers: [echoContainer] },
      far: { nodeName: 'node-2', containers: [echoContainer] },
    });
    const url = `http://${await readPodField(cluster, 'far', 'status.podIP')}:8080`;
    const untilResponds = () =>
      until('the pod `far` responds', () => fetchFromPod(cluster, 'near', url), waitOptions);
    const withFault = async (faultArgs: readonly string[], check: () => Promise<unknown>) => {
      const { id, warnings } = JSON.parse(
        await cluster.kubelab('chaos', 'inject', ...faultArgs, '-o', 'json'),
      );
      t.comment(`${faultArgs.join(' ')}: ${warnings.join('; ') || 'no warnings'}`);
      await check().finally(() => cluster.kubelab('chaos', 'heal', id));
    };
    await untilResponds();
    await withFault(['pod-partition', 'near', 'far'], () =>
      t.rejects(fetchFromPod(cluster, 'near', url), /TimeoutError/),
    );
    await untilResponds();
    await withFault(['pod-delay', 'near', 'far', '--delay=500ms'], async () => {
      const script =
        'const start = Date.now(); http.get(process.argv[1], { agent: false }, (r) => r.resume() && console.log(Date.now() - start))';
      const tookMs = Number(await cluster.kubectl('exec', 'near', '--', 'node', '-e', script, url));
      t.ok(tookMs >= 950, `request and answer are both late: ${tookMs} ms`);
    });
  },
};

const imagesTest: ClusterTest = {
  title: 'loaded and pulled images reach all nodes, whether the CLI runs on the host or in a container',
  run: async (t, cluster) => {
    const layoutFolder = mkdtempSync(join(tmpdir(), 'kubelab-layout-'));
    t.teardown(() => rmSync(layoutFolder, { recursive: true }));
    writeOciLayout(layoutFolder, { 'greeter:1': greeterImage });
    t.equal(await cluster.kubelab('image', 'load', layoutFolder), 'Loaded image: greeter:1\n');
    const pipelineArgs = [
      '-c',
      'tar -cC "$1" . | ./kubelab image load - --name greeter:2',
      'sh',
      layoutFolder,
    ];
    const shellOptions = { cwd: cluster.checkout, env: cluster.env };
    t.equal(await mustRun('sh', pipelineArgs, shellOptions), 'Loaded image: greeter:2\n');
    const greeterSpec = (nodeName: string, image: string) => ({
      nodeName,
      containers: [{ name: 'main', image, imagePullPolicy: 'Never' }],
    });
    await startPods(t, cluster, {
      first: greeterSpec('node-1', 'greeter:1'),
      second: greeterSpec('node-2', 'greeter:2'),
    });
    await cluster.kubelab('image', 'rm', 'greeter:1', 'greeter:2');
    t.match(await cluster.kubectl('exec', 'second', '--', 'cat', '/etc/greeting'), 'hello from the image');
    t.equal(await cluster.kubelab('image', 'pull', 'nginx'), 'Pulled image: nginx:latest\n');
    const { stdout: imageList } = await cluster.runKubelabScript(['images']);
    t.match(imageList, /^nginx +latest .* registry$/m);
    t.notMatch(imageList, 'greeter');
  },
};

const registryConfigTest: ClusterTest = {
  title: 'certs.d is owned by the user, and errors show its host path',
  run: async (t, cluster) => {
    const folder = join(cluster.dataFolder, 'certs.d');
    t.equal(statSync(folder).uid, statSync(join(cluster.checkout, 'docker-compose.yml')).uid);
    mkdirSync(join(folder, 'localhost_1_'));
    t.teardown(() => rmSync(join(folder, 'localhost_1_'), { recursive: true }));
    const shownPath = `${cluster.env.KUBELAB_DATA ?? './.kubelab'}/certs.d/localhost_1_/hosts.toml`;
    const pull = () => cluster.kubelab('image', 'pull', 'localhost:1/web');
    await t.rejects(pull(), { message: `${shownPath}: server = "http://host.docker.internal:1"` });
    writeFileSync(join(folder, 'localhost_1_/hosts.toml'), 'server =', { mode: 0o600 });
    await t.rejects(pull(), { message: ` ${shownPath}, line 1` });
    const lookupArgs = [
      'exec',
      await cluster.containerIdOf('node-1'),
      'getent',
      'hosts',
      'host.docker.internal',
    ];
    t.match(await run('docker', lookupArgs), { code: 0 });
  },
};

const nodeFailureTest: ClusterTest = {
  title: 'pods survive a kubelet crash, but restart after the node or machine container goes down',
  run: async (t, cluster) => {
    await startPods(t, cluster, {
      victim: { nodeName: 'node-2', containers: [echoContainer] },
      witness: { nodeName: 'node-1', containers: [echoContainer] },
    });
    // The pod gets a new address when its node boots.
    const fetchVictim = async () => {
      const podIp = await readPodField(cluster, 'victim', 'status.podIP');
      return fetchFromPod(cluster, 'witness', `http://${podIp}:8080/healthz`);
    };
    const untilRecovered = async (restarts: number) => {
      const hasRestartCount = async () =>
        (await readPodField(cluster, 'victim', 'status.containerStatuses.0.restartCount')) === restarts;
      await until(`the pod has ${restarts} restarts`, hasRestartCount, waitOptions);
      await until('the pod responds', fetchVictim, waitOptions);
      await cluster.untilReady();
    };
    const listProcesses = async (service: string) =>
      docker('top', await cluster.containerIdOf(service), '-eo', 'pid,args');
    const listPodPids = async () => (await listProcesses('node-2')).match(/^\d+(?=.*server\.mjs)/gm);
    const pidsBefore = await listPodPids();
    t.ok(pidsBefore);
    await cluster.kubelab('kill', 'node-2');
    await untilRecovered(0);
    t.strictSame(await listPodPids(), pidsBefore, 'the same processes run after the kubelet was killed');

    await cluster.compose('restart', 'node-2');
    await untilRecovered(1);

    await cluster.compose('kill', 'machine-2');
    for (const service of ['node-2', 'kube-proxy-2'])
      await until(
        `${service} has ended`,
        async () => !(await listProcesses(service)).match(/\bnode /),
        waitOptions,
      );
    await cluster.compose('start', 'machine-2');
    await t.resolves(untilRecovered(2), 'one command brings the whole node back');
  },
};

/** These tests need a cluster whose pods are containers, and a stand-in for Docker Hub that has nginx. */
export const nodeTests: readonly ClusterTest[] = [
  isolationTest,
  limitsTest,
  podFaultsTest,
  networkTest,
  imagesTest,
  registryConfigTest,
  nodeFailureTest,
];
