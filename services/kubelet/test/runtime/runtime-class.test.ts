// Tests RuntimeClass handlers. The process runtime runs containers as plain host processes, and the namespace
// runtime isolates them with Linux namespaces. The handler '' is the node's default.

import { readlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import type { RuntimeName } from '@kubelab/topology';
import t, { type Test } from 'tap';
import { stopAllPods } from '../../src/cleanup.js';
import { readMachine } from '../../src/machine/machine.adapter.js';
import type { ContainerRuntime, ContainerStatus } from '../../src/runtime/cri.js';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { openRuntime } from '../../src/runtime/open.js';
import { readRecordedProcess } from '../../src/runtime/recorded-process.js';
import {
  eventually,
  freshDirectory,
  log,
  mainContainerStatus,
  PodApi,
  shellPod,
  startKubeletWithRuntime,
  world,
} from '../cluster.js';

const machine = { ...readMachine(), kernelVersion: '5.12.0' };
const subnetOctet = 1 + world.random.int(250);

/**
 * Returns a function that opens a node's runtime as the kubelet does, and records its RuntimeClass handlers
 * in `handlers` and `recursiveReadOnlyHandlers`.
 */
const runtimeOpener = (runtime: RuntimeName) => async (directory: string) => {
  const ipPrefix = runtime === 'process' ? '127.94' : '10.94';
  const nodeDirectories = { dataDirectory: `${directory}/node`, imageDirectory: `${directory}/images` };
  const openedRuntime = await openRuntime({
    world,
    log,
    machine,
    runtime,
    ...nodeDirectories,
    network: 'loopback',
    serviceCidr: '',
    podCidr: `${ipPrefix}.${subnetOctet}.0/24`,
    nodeIp: `${ipPrefix}.${subnetOctet}.1`,
  });
  handlers = openedRuntime.handlers.map(({ name = '' }) => name);
  recursiveReadOnlyHandlers = openedRuntime.handlers.flatMap(({ name = '', features }) =>
    features?.recursiveReadOnlyMounts ? [name] : [],
  );
  return openedRuntime.runtime;
};
let handlers: readonly string[] = [];
/** The handlers that support recursive read-only mounts. */
let recursiveReadOnlyHandlers: readonly string[] = [];

/** Creates a fake apiserver with one RuntimeClass per name. Each handler is named after its class. */
function createApiWithClasses(...classNames: readonly string[]): PodApi {
  const api = new PodApi();
  for (const name of classNames)
    api.put('runtimeclasses', {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name },
      handler: name,
    });
  return api;
}

const eventsOf = (api: PodApi, pod: string) =>
  api.events.flatMap(({ name, reason, message }) => (name === pod ? [`${reason}: ${message}`] : []));
const isRunning = (api: PodApi, name: string) => () =>
  mainContainerStatus(api.pod(name))?.state?.running !== undefined;

t.test(
  'a pod whose RuntimeClass has an unknown handler waits, with the same Event as in Kubernetes',
  async (t) => {
    const api = createApiWithClasses('process', 'runc', 'kata');
    const kubelet = await startKubeletWithRuntime(runtimeOpener('process'), freshDirectory(), api);
    t.teardown(() => kubelet.destroy());
    t.strictSame(handlers, ['', 'process', 'runc']);
    for (const runtimeClassName of ['process', 'runc', 'kata', 'gone'])
      api.putPod(shellPod(runtimeClassName, 'exec sleep 60', { runtimeClassName }));
    await eventually('the pod with a known handler runs', isRunning(api, 'process'));
    await eventually("the pod with containerd's default runs", isRunning(api, 'runc'));
    const eventPrefix = 'FailedCreatePodSandBox: Failed to create pod sandbox: ';
    const unknownHandlerError =
      'rpc error: code = Unknown desc = failed to get sandbox runtime: no runtime for "kata" is configured';
    await eventually('an event', () =>
      eventsOf(api, 'kata').includes(`${eventPrefix}${unknownHandlerError}`),
    );
    const missingClassError = 'failed to get RuntimeClass gone: runtimeclass.node.k8s.io "gone" not found';
    await eventually('an event', () => eventsOf(api, 'gone').includes(`${eventPrefix}${missingClassError}`));
    t.equal(mainContainerStatus(api.pod('kata'))?.state?.running, undefined);
  },
);

/** The test server's connection handler. It ignores errors, because TCP probes reset their connections. */
const connectionHandler = '(s) => s.on("error", () => {}).end("hello")';
const serverScript = `require("net").createServer(${connectionHandler}).listen(8080, process.env.POD_IP)`;

/** Checks exec, stats, logs and port-forward for the pods of both runtimes. */
async function checkPodAccess(t: Test, runtime: ContainerRuntime): Promise<void> {
  const hostNamespace = readlinkSync('/proc/self/ns/pid');
  const stats = await runtime.ListContainerStats();
  for (const { id, podSandboxId, logPath } of await runtime.ListContainers()) {
    const isProcess = podSandboxId === 'uid-process';
    const { output } = await runtime.ExecSync(id, ['readlink', '/proc/self/ns/pid'], 10_000);
    t.equal(output.trim() === hostNamespace, isProcess, `exec in ${podSandboxId}: ${output.trim()}`);
    t.ok((stats.find((entry) => entry.id === id)?.memoryBytes ?? 0) > 0, `the memory of ${podSandboxId}`);
    t.ok(await world.disk.exists(logPath), `the log of ${podSandboxId}`);
    const connection = await runtime.PortForward(podSandboxId, 8080);
    let text = '';
    for await (const chunk of connection.data) text += new TextDecoder().decode(chunk);
    t.equal(text, 'hello', `port-forward to ${podSandboxId}`);
  }
}

t.test(
  'a node with the namespace runtime runs pods with the handler `process` as host processes',
  async (t) => {
    const missing = await findNamespaceRuntimeProblems(world);
    if (missing.length > 0) return void t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
    const directory = freshDirectory();
    const api = createApiWithClasses('process', 'namespace');
    let kubelet = await startKubeletWithRuntime(runtimeOpener('namespace'), directory, api);
    t.teardown(async () => {
      await kubelet.stop();
      await stopAllPods(world, { dataDirectory: `${directory}/node` });
      await world.disk.remove(directory);
    });
    t.strictSame(handlers, ['', 'namespace', 'runc', 'process']);
    t.strictSame(recursiveReadOnlyHandlers, ['', 'namespace', 'runc']);
    const podNames = ['default', 'namespace', 'process'];
    for (const name of podNames) {
      const spec = name === 'default' ? {} : { runtimeClassName: name };
      const container = { readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 } };
      api.putPod(shellPod(name, `exec '${process.execPath}' -e '${serverScript}'`, spec, container));
    }
    for (const name of podNames)
      await eventually(`${name} is ready`, () => mainContainerStatus(api.pod(name))?.ready);

    await checkPodAccess(t, kubelet.runtime);
    t.equal(
      new Set(podNames.map((name) => api.pod(name)?.status?.podIP)).size,
      3,
      'each pod has a distinct IP',
    );

    await kubelet.stop();
    kubelet = await startKubeletWithRuntime(runtimeOpener('namespace'), directory, api);
    await checkPodAccess(t, kubelet.runtime);
    api.putPod(shellPod('later', 'exec sleep 600', { runtimeClassName: 'process' }));
    await eventually('a later pod runs', isRunning(api, 'later'));
    const podIps = [...podNames, 'later'].map((name) => api.pod(name)?.status?.podIP);
    t.equal(new Set(podIps).size, 4, 'a new pod reuses no IP of either runtime');
    t.strictSame(
      podNames.map((name) => mainContainerStatus(api.pod(name))?.restartCount),
      [0, 0, 0],
      'a restarted kubelet keeps the pods of both runtimes',
    );

    const shimOf = ({ logPath }: ContainerStatus) =>
      readRecordedProcess(world, logPath.replace(/log$/, 'shim'));
    const shims = await Promise.all((await kubelet.runtime.ListContainers()).map(shimOf));
    t.equal(shims.filter((shim) => shim !== undefined).length, 4);
    await kubelet.stop();
    await stopAllPods(world, { dataDirectory: `${directory}/node` });
    for (const shim of shims)
      t.notOk(shim && (await world.processes.isAlive(shim)), 'the container has exited');
    const hostAddresses = Object.values(networkInterfaces()).flatMap(
      (all) => all?.map(({ address }) => address) ?? [],
    );
    t.notOk(
      hostAddresses.some((address) => podIps.includes(address)),
      'no address of a pod is left',
    );
  },
);
