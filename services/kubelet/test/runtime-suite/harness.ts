import assert from 'node:assert/strict';
import { arch } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { Container, Pod, ContainerStatus as PodContainerStatus } from '@kubelab/api';
import type { OciRuntimeName } from '@kubelab/topology';
import { propertiesOf } from '@kubelab/world/helpers';
import { readLogTail } from '../../src/log/reader.js';
import type { CommandStreams, ContainerRuntime } from '../../src/runtime/cri.js';
import { stopLogWriter } from '../../src/runtime/log-writer.js';
import { NamespaceRuntime } from '../../src/runtime/namespace/runtime.js';
import { tearDownNamespaceNode } from '../../src/runtime/namespace/tear-down.js';
import { ProcessRuntime } from '../../src/runtime/process/runtime.js';
import { RemoteRuntime } from '../../src/runtime/remote/runtime.js';
import { freshDirectory, log, PodApi, startKubeletWithRuntime, type TestKubelet, world } from '../cluster.js';
import { writeAppImage } from './app-image.js';
import { type Containerd, startContainerd } from './containerd.js';

/** The CIDRs of the suite's nodes, which overlap neither with a cluster nor with other test runs. */
const networkOf = (runtime: RuntimeUnderTest, subnetOctet: number) =>
  runtime === 'process'
    ? { podCidr: `127.95.${subnetOctet}.0/24`, nodeIp: '127.0.0.1' }
    : { podCidr: `10.95.${subnetOctet}.0/24`, nodeIp: `10.95.${subnetOctet}.1` };
/**
 * How long to wait for a pod. Generous, because containerd needs much more CPU time per container than the
 * other runtimes.
 */
const timeoutMs = 90_000;
const restartBackoffMs = 600;

/**
 * `process` runs containers as plain host processes, `namespace` isolates them with Linux namespaces, and
 * `cri` uses containerd.
 */
export type RuntimeUnderTest = 'process' | 'namespace' | 'cri';
type RuntimeFactory = (
  directory: string,
  subnetOctet: number,
  ociRuntime?: OciRuntimeName,
) => Promise<ContainerRuntime>;

const runtimeFactories: Readonly<Record<RuntimeUnderTest, RuntimeFactory>> = {
  process: (directory, subnetOctet) =>
    ProcessRuntime.open({
      world,
      log,
      dataDirectory: `${directory}/node`,
      imageDirectory: `${directory}/images`,
      ...networkOf('process', subnetOctet),
      network: 'loopback',
      path: '/usr/local/bin:/usr/bin:/bin',
      nodePath: process.execPath,
      preloadPath: fileURLToPath(new URL('../../../assets/bind-pod-address.cjs', import.meta.url)),
    }),
  namespace: (directory, subnetOctet, ociRuntime) =>
    NamespaceRuntime.open({
      ociRuntime,
      world,
      log,
      dataDirectory: `${directory}/node`,
      imageDirectory: `${directory}/images`,
      ...networkOf('namespace', subnetOctet),
      serviceCidr: '',
      imageStore: `${directory}/store`,
      registries: undefined,
      nodePath: process.execPath,
      architecture: arch() === 'x64' ? 'amd64' : arch(),
    }),
  cri: async (directory, subnetOctet) => {
    const { podCidr, nodeIp } = networkOf('cri', subnetOctet);
    containerd ??= startContainerd(`${directory}/containerd`, podCidr);
    const { socket } = await containerd;
    const runtime = new RemoteRuntime({ world, dataDirectory: `${directory}/node`, socket, nodeIp });
    await runtime.status();
    return runtime;
  },
};
/** One containerd for all kubelets of the test. */
let containerd: Promise<Containerd> | undefined;

/** The fixture of the runtime test suite: a kubelet with one container runtime and an in-memory apiserver. */
export class TestNode {
  readonly runtimeName: RuntimeUnderTest;
  readonly directory: string;
  readonly api: PodApi;
  kubelet: TestKubelet;
  /** The pods of the current case. */
  readonly pods: TestPod[] = [];

  readonly #subnetOctet: number;

  private constructor(
    fields: Pick<TestNode, 'runtimeName' | 'directory' | 'api' | 'kubelet'>,
    subnetOctet: number,
  ) {
    this.runtimeName = fields.runtimeName;
    this.directory = fields.directory;
    this.api = fields.api;
    this.kubelet = fields.kubelet;
    this.#subnetOctet = subnetOctet;
  }

  static async start(runtimeName: RuntimeUnderTest, ociRuntime?: OciRuntimeName): Promise<TestNode> {
    const directory = freshDirectory();
    const api = new PodApi();
    // Defines two test images. The runtime replaces the NODE placeholder with the path of Node.js.
    for (const [image, entrypoint] of [
      ['node', [['$', '{NODE}'].join('')]],
      ['greeting', ['sh', '-c', 'echo "image: $GREETING $0 $*"']],
    ] as const) {
      const text = JSON.stringify({ entrypoint, env: { GREETING: 'hello' }, workingDir: '' });
      await world.disk.makeDirectory(`${directory}/images/${image}`);
      await world.disk.writeFileAtomic(`${directory}/images/${image}/image.json`, text);
    }
    if (runtimeName !== 'process') writeAppImage(`${directory}/images/app`);
    const subnetOctet = 1 + world.random.int(250);
    const openRuntime = (nodeDirectory: string) =>
      runtimeFactories[runtimeName](nodeDirectory, subnetOctet, ociRuntime);
    const kubelet = await startKubeletWithRuntime(openRuntime, directory, api, restartBackoffMs);
    return new TestNode({ runtimeName, directory, api, kubelet }, subnetOctet);
  }

  get nodeIp(): string {
    return networkOf(this.runtimeName, this.#subnetOctet).nodeIp;
  }

  /** The reason why limits are not enforced on this machine, although the runtime supports them. */
  get noLimitsReason(): string | undefined {
    const { runtime } = this.kubelet;
    return runtime instanceof NamespaceRuntime ? runtime.unenforcedLimits : undefined;
  }

  get ociRuntime(): OciRuntimeName | undefined {
    const { runtime } = this.kubelet;
    return runtime instanceof NamespaceRuntime ? runtime.ociRuntime : undefined;
  }

  /**
   * Returns a view of this node that tracks its pods separately, so that each test case deletes only the pods
   * that it created.
   */
  forTestCase(): TestNode {
    return new TestNode(this, this.#subnetOctet);
  }

  /** Deletes the pods without a grace period. */
  async deletePods(): Promise<void> {
    await Promise.all(
      this.pods.filter(({ apiObject }) => apiObject !== undefined).map((testPod) => testPod.delete(0)),
    );
  }

  /** Restarts the kubelet as if its process had exited. */
  async restart(ociRuntime = this.ociRuntime): Promise<void> {
    await this.kubelet.stop();
    const openRuntime = (nodeDirectory: string) =>
      runtimeFactories[this.runtimeName](nodeDirectory, this.#subnetOctet, ociRuntime);
    this.kubelet = await startKubeletWithRuntime(openRuntime, this.directory, this.api, restartBackoffMs);
  }

  async destroy(): Promise<void> {
    if (this.runtimeName === 'process') return this.kubelet.destroy();
    if (this.runtimeName === 'cri') {
      return this.kubelet.destroy().finally(async () => (await containerd)?.stop());
    }
    await this.kubelet.stop();
    await world.timers.sleep(500); // Lets running pod syncs finish.
    await tearDownNamespaceNode(world, `${this.directory}/node`);
    await stopLogWriter(world, `${this.directory}/node`);
    await world.disk.remove(this.directory);
  }
}

/** A pod under test. */
export class TestPod {
  readonly node: TestNode;
  readonly name: string;

  private constructor(node: TestNode, name: string) {
    this.node = node;
    this.name = name;
  }

  static create(
    node: TestNode,
    name: string,
    spec: Partial<NonNullable<Pod['spec']>>,
    metadata: object = {},
  ): TestPod {
    const containers = (spec.containers ?? []).map((container) => ({ image: 'busybox', ...container }));
    const initContainers = spec.initContainers?.map((container) => ({ image: 'busybox', ...container }));
    node.api.putPod({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default', uid: `uid-${name}`, ...metadata },
      spec: {
        nodeName: 'node-1',
        terminationGracePeriodSeconds: 2,
        ...spec,
        containers,
        ...(initContainers === undefined ? {} : { initContainers }),
      },
    });
    const pod = new TestPod(node, name);
    node.pods.push(pod);
    return pod;
  }

  get apiObject(): Pod | undefined {
    return this.node.api.pod(this.name);
  }

  containerStatus(container = 'main'): PodContainerStatus | undefined {
    const { containerStatuses = [], initContainerStatuses = [] } = this.apiObject?.status ?? {};
    return [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container);
  }

  /** Returns all statuses that the kubelet has reported for a container. */
  statusHistory(container = 'main'): PodContainerStatus[] {
    return this.node.api.writes
      .filter(({ request }) => request.path.endsWith(`/${this.name}/status`))
      .flatMap(({ body }) => (propertiesOf(body).status as Pod['status'])?.containerStatuses ?? [])
      .filter(({ name }) => name === container);
  }

  /** Returns the events of this pod as `REASON MESSAGE`. */
  events(): string[] {
    return this.node.api.writes
      .filter(({ body }) => body.kind === 'Event')
      .filter(({ body }) => propertiesOf(body.involvedObject).name === this.name)
      .map(({ body }) => `${String(body.reason)} ${String(body.message)}`);
  }

  async until<T>(description: string, check: () => T | undefined | false): Promise<T> {
    const startedAtMs = world.clock.monotonicMs();
    for (;;) {
      const found = check();
      if (found !== undefined && found !== false) return found;
      if (world.clock.monotonicMs() - startedAtMs > timeoutMs) {
        const { status } = this.apiObject ?? {};
        assert.fail(
          `${this.name}: never ${description}; ${JSON.stringify(status)}; ${this.events().join('; ')}`,
        );
      }
      await world.timers.sleep(20);
    }
  }

  untilReady(): Promise<true> {
    return this.until('ready', () => {
      const statuses = this.apiObject?.status?.containerStatuses ?? [];
      return statuses.length > 0 && statuses.every(({ ready }) => ready === true);
    });
  }

  async untilTerminated(container = 'main') {
    return this.until('terminated', () => this.containerStatus(container)?.state?.terminated);
  }

  /** Waits until the container's log contains `text`, and returns the log. */
  async untilLogged(text: string | RegExp, container = 'main'): Promise<string> {
    const startedAtMs = world.clock.monotonicMs();
    for (;;) {
      const log = await this.log(container);
      if (typeof text === 'string' ? log.includes(text) : text.test(log)) return log;
      if (world.clock.monotonicMs() - startedAtMs > timeoutMs)
        assert.fail(`${this.name}: no ${String(text)} in the log: ${log}; ${this.events().join('; ')}`);
      await world.timers.sleep(20);
    }
  }

  /** Returns the complete output of a container that exits by itself. */
  async output(container = 'main'): Promise<string> {
    await this.untilTerminated(container);
    return this.log(container);
  }

  async log(container = 'main', attempt?: number): Promise<string> {
    const instances = (await this.node.kubelet.runtime.ListContainers(`uid-${this.name}`))
      .filter(({ name }) => name === container)
      .sort((a, b) => b.attempt - a.attempt);
    const instance =
      attempt === undefined ? instances[0] : instances.find((container) => container.attempt === attempt);
    return instance === undefined ? '' : readLogTail(world, instance.logPath, Number.POSITIVE_INFINITY);
  }

  async containerId(container = 'main'): Promise<string> {
    const instances = await this.node.kubelet.runtime.ListContainers(`uid-${this.name}`);
    const instance = instances.find(({ name, state }) => name === container && state === 'CONTAINER_RUNNING');
    assert.ok(instance, `${this.name}/${container} runs`);
    return instance.id;
  }

  /** Returns the output of a command in the container. */
  async exec(...command: string[]): Promise<string> {
    const { output } = await this.node.kubelet.runtime.ExecSync(await this.containerId(), command, 10_000);
    return output;
  }

  /** Starts an interactive exec session in the container `main`. */
  async startExec(command: readonly string[], tty = false): Promise<CommandStreams> {
    return this.node.kubelet.runtime.Exec(await this.containerId(), command, { tty });
  }

  /**
   * Deletes the pod like `kubectl delete`, with a grace period. Resolves with the last reported container
   * statuses once the pod is gone.
   */
  async delete(graceSeconds = 2): Promise<PodContainerStatus[]> {
    const { apiObject } = this;
    assert.ok(apiObject);
    const deletion = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: graceSeconds };
    this.node.api.putPod({ ...apiObject, metadata: { ...apiObject.metadata, ...deletion } });
    await this.until('gone', () => this.apiObject === undefined);
    const lastStatusWrite = this.node.api.writes
      .filter(({ request }) => request.path.endsWith(`/${this.name}/status`))
      .at(-1);
    const status = propertiesOf(lastStatusWrite?.body).status;
    return (status as Pod['status'])?.containerStatuses ?? [];
  }
}

export async function readText(stream: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of stream) text += decoder.decode(chunk, { stream: true });
  return text;
}

/** Returns a container `main` that runs a script. */
export function scriptContainer(text: string, overrides: Partial<Container> = {}): Container {
  return { name: 'main', command: ['sh', '-c', text], ...overrides };
}

export { world };

/**
 * Returns a unique name for a pod with memory-backed volumes. The volumes are in the machine's /dev/shm under
 * the pod's uid, which the suite derives from the name. The suites of several runtimes run concurrently, so
 * names must not collide.
 */
export const uniqueName = (name: string): string => `${name}-${world.random.int(1_000_000_000)}`;
