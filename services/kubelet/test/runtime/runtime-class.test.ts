// Tests which pods the runtime of a node accepts: by the handler of their RuntimeClass ('' is the default),
// and by their program if the runtime is `restricted`.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Container } from '@kubelab/api';
import type { RuntimeName } from '@kubelab/topology';
import t from 'tap';
import { stopAllPods } from '../../src/cleanup.js';
import { readMachine } from '../../src/machine/machine.adapter.js';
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
const runtimeOpener = (runtime: RuntimeName, images?: string) => async (directory: string) => {
  const ipPrefix = runtime === 'namespace' ? '10.94' : '127.94';
  const nodeDirectories = {
    dataDirectory: `${directory}/node`,
    imageDirectory: images ?? `${directory}/images`,
  };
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

t.test(
  'a node with containers kills and refuses a host process of the former RuntimeClass `process`',
  async (t) => {
    const missing = await findNamespaceRuntimeProblems(world);
    if (missing.length > 0) return void t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
    const directory = freshDirectory();
    const api = createApiWithClasses('process', 'namespace');
    let kubelet = await startKubeletWithRuntime(runtimeOpener('process'), directory, api);
    t.teardown(async () => {
      await kubelet.stop();
      await stopAllPods(world, { dataDirectory: `${directory}/node` });
      await world.disk.remove(directory);
    });
    api.putPod(shellPod('old', 'exec sleep 600', { runtimeClassName: 'process' }));
    await eventually('the pod runs as a process', isRunning(api, 'old'));
    const [{ logPath = '' } = {}] = await kubelet.runtime.ListContainers();
    const shim = await readRecordedProcess(world, logPath.replace(/log$/, 'shim'));
    t.ok(shim && (await world.processes.isAlive(shim)));

    await kubelet.stop();
    kubelet = await startKubeletWithRuntime(runtimeOpener('namespace'), directory, api);
    t.strictSame(handlers, ['', 'namespace', 'runc']);
    t.strictSame(recursiveReadOnlyHandlers, handlers);
    t.notOk(shim && (await world.processes.isAlive(shim)), 'the process is killed');
    await eventually('an event', () => /no runtime for "process"/.test(eventsOf(api, 'old').join()));
    await eventually('the status shows the exit', () => !isRunning(api, 'old')());
  },
);

const dataMount = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const execHandler = { exec: { command: ['true'] } };
/** Containers that the runtime `restricted` refuses, with the subject of the message. */
const refusedContainers: readonly (readonly [Partial<Container>, string])[] = [
  [{ image: 'kubelab/busybox' }, 'the image "kubelab/busybox"'],
  [{ image: 'kubelab/node', args: ['-e', '1'] }, 'the image "kubelab/node"'],
  [{ image: 'nginx' }, 'an image from a registry'],
  [{ command: ['true'] }, 'a command'],
  [{ args: ['x'] }, 'an argument'],
  [{ workingDir: '/' }, 'a workingDir'],
  [{ env: [{ name: 'NODE_OPTIONS', value: '--version' }] }, 'the variable NODE_OPTIONS'],
  [{ livenessProbe: execHandler }, 'an exec probe or hook'],
  [{ lifecycle: { preStop: execHandler } }, 'an exec probe or hook'],
  [{ image: 'kubelab/web', env: [{ name: 'WEB_ROOT', value: '/etc' }] }, 'emptyDir volumes'],
  [{ image: 'kubelab/web', args: ['/etc'] }, 'emptyDir volumes'],
  [{ image: 'kubelab/web', args: ['/data/../../..'], ...dataMount }, 'emptyDir volumes'],
];

t.test('without containers, only the own programs of built-in images run', async (t) => {
  const api = new PodApi();
  const imageDirectory = fileURLToPath(new URL('../../../../../images', import.meta.url));
  const directory = freshDirectory();
  const kubelet = await startKubeletWithRuntime(runtimeOpener('restricted', imageDirectory), directory, api);
  t.teardown(() => kubelet.destroy());
  const addPod = (name: string, container: Partial<Container>) =>
    api.putPod(
      shellPod(name, '', {
        volumes: [{ name: 'data', emptyDir: {} }],
        containers: [{ name: 'main', image: 'kubelab/echo', ...container }],
      }),
    );
  for (const [index, [container]] of refusedContainers.entries()) addPod(`refused-${index}`, container);
  for (const [index, [, subject]] of refusedContainers.entries()) {
    const name = `refused-${index}`;
    const event = await eventually(subject, () => eventsOf(api, name).find((text) => text.includes(subject)));
    t.match(event, /is not allowed: .*'kubelab doctor'.*--runtime process/);
  }
  t.strictSame(await kubelet.runtime.ListContainers(), []);

  const env = ['BASH_ENV', 'TOKEN'].map((name) => ({ name, value: '/absent' }));
  const readinessProbe = { tcpSocket: { port: 8080 }, periodSeconds: 1 };
  addPod('app', {
    image: 'kubelab/app',
    env: [...env, { name: 'REQUIRED_ENV', value: 'TOKEN' }],
    readinessProbe,
  });
  addPod('web', { image: 'kubelab/web', args: ['/data'], ...dataMount, readinessProbe });
  for (const name of ['app', 'web'])
    await eventually(`${name} is ready`, () => mainContainerStatus(api.pod(name))?.ready);
  const [{ id = '', logPath = '' } = {}] = await kubelet.runtime.ListContainers('uid-app');
  const shim = await readRecordedProcess(world, logPath.replace(/log$/, 'shim'));
  t.notMatch(readFileSync(`/proc/${shim?.pid}/environ`, 'utf8'), /BASH_ENV/, 'unknown variables are omitted');
  await t.rejects(kubelet.runtime.ExecSync(id, ['true'], 1_000), /exec is not allowed/);
  await t.rejects(kubelet.runtime.Exec(id, ['true'], { tty: false }), /exec is not allowed/);
});
