import { type Node, nodeKind, type Pod, podKind, type Versioned } from '@kubelab/api';
import { type SimulatedApiserver, SimulatedCluster, simulateApiserver } from '@kubelab/apiserver/testing';
import { type ApiRequest, type ApiTransport, Client, EventRecorder, Informer, keyOf } from '@kubelab/client';
import { ClientFaults } from '@kubelab/client/testing';
import { silentTelemetry } from '@kubelab/telemetry';
import { type ControllerOptions, runControllers } from '../src/controller.js';
import { controllers as every } from '../src/controllers/index.js';

/** How the simulated kubelets treat a pod: when it becomes ready and how it exits. */
export interface PodBehavior {
  /** If undefined, the pod never becomes ready. */
  readonly readyAfterMs?: number;
  /** The pod's containers exit after this time. */
  readonly exitAfterMs?: number;
  readonly exitCode?: number;
  /** The time that the pod takes to terminate. */
  readonly stopAfterMs?: number;
}

export interface ClusterSetup extends Versioned {
  readonly controllers: readonly string[];
  readonly nodes?: readonly string[];
  /** Enables the simulated kubelets and scheduler, and defines how each pod behaves. */
  readonly podBehavior?: (pod: Pod) => PodBehavior;
  readonly options?: Partial<ControllerOptions>;
  /** Prepares the cluster before the controllers start. */
  readonly beforeControllers?: (cluster: TestCluster) => Promise<void>;
  readonly seed?: number;
  /** The address ranges of Services. Default: one IPv4 range. */
  readonly serviceCidr?: string;
  /** Called for each controller request. If it returns a message, the request fails with 403. */
  readonly rejectRequest?: (request: ApiRequest) => string | undefined;
  /**
   * Mocks an API such as metrics.k8s.io. Returns the response body, or undefined to pass the request to the
   * apiserver.
   */
  readonly mockResponse?: (request: ApiRequest) => unknown;
}

const controllerManagerUser = { name: 'system:kube-controller-manager', groups: ['system:authenticated'] };

/**
 * The real apiserver with a store in memory, the requested controllers with their real permissions, simulated
 * kubelets, and a simple scheduler, all in virtual time.
 */
export class TestCluster extends SimulatedCluster {
  readonly options: ControllerOptions;
  /** All versions of all pods, in order. */
  readonly podHistory: Pod[] = [];
  readonly faults = new ClientFaults();
  readonly #stopController = new AbortController();
  readonly #informers: { stop(): void }[] = [];
  #controllersStopped: Promise<void> = Promise.resolve();

  private constructor(apiserverSimulation: SimulatedApiserver, options: ControllerOptions) {
    super(apiserverSimulation);
    this.options = options;
  }

  /** Starts a cluster that is stopped at the end of the test. */
  static async start(
    t: { teardown(cleanUp: () => Promise<void>): unknown },
    setup: ClusterSetup,
  ): Promise<TestCluster> {
    const apiserverSimulation = await simulateApiserver(
      setup.seed,
      setup.serviceCidr,
      setup.kubernetesVersion,
    );
    const options = {
      nodeMonitorGraceMs: 40_000,
      caPem: apiserverSimulation.caPem,
      localVolumeDir: '/volumes',
      ...setup.options,
    };
    const cluster = new TestCluster(apiserverSimulation, options);
    await cluster.waitUntil('the apiserver is ready', () => apiserverSimulation.apiserver.ready());
    for (const name of setup.nodes ?? ['node-1']) await cluster.addNode(name);
    if (setup.podBehavior !== undefined) cluster.#startFakeKubelets(setup.podBehavior);
    await setup.beforeControllers?.(cluster);
    cluster.#runControllers(setup);
    t.teardown(() => cluster.#stop());
    return cluster;
  }

  #runControllers({ controllers: controllerNames, rejectRequest, mockResponse }: ClusterSetup): void {
    const enabledControllers = every.filter(({ name }) => controllerNames.includes(name));
    const unknownNames = controllerNames.filter(
      (name) => !enabledControllers.some((controller) => controller.name === name),
    );
    if (unknownNames.length > 0) throw new Error(`no such controllers: ${unknownNames.join(', ')}`);
    const { world, options } = this;
    const log = this.errorRecordingLogger('controller-manager');
    const transport = this.faults.wrap(this.transportOf(controllerManagerUser));
    const client = new Client(
      withInterceptors(transport, rejectRequest ?? (() => undefined), mockResponse ?? (() => undefined)),
    );
    const events = new EventRecorder({ world, log, client, component: 'kube-controller-manager' });
    this.#controllersStopped = runControllers(
      enabledControllers,
      { world, log, client, events, options },
      this.#stopController.signal,
    );
  }

  /** Returns the pods, sorted by name. */
  async listPods(): Promise<Pod[]> {
    const pods = await this.list<Pod>(podKind);
    return pods.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  }

  #startFakeKubelets(podBehavior: (pod: Pod) => PodBehavior): void {
    const { world, client } = this;
    const { log } = silentTelemetry(world, 'kubelet', 'node-1');
    const pods = new Informer<Pod>(client, podKind, { world, log });
    const nodes = new Informer<Node>(client, nodeKind, { world, log });
    const kubelet = new FakeKubelet(this, pods, nodes, podBehavior);
    pods.addHandlers({
      changed: (pod) => {
        this.podHistory.push(pod);
        kubelet.syncPod(pod);
      },
    });
    nodes.start();
    pods.start();
    this.#informers.push(pods, nodes);
  }

  async #stop(): Promise<void> {
    this.#stopController.abort();
    for (const informer of this.#informers) informer.stop();
    await this.runUntilDone(() => this.#controllersStopped);
    await this.runUntilDone(() => this.apiserver.stop());
  }
}

function withInterceptors(
  transport: ApiTransport,
  rejectRequest: (request: ApiRequest) => string | undefined,
  mockResponse: (request: ApiRequest) => unknown,
): ApiTransport {
  const reply = (code: number, body: unknown) =>
    Promise.resolve({ code, headers: {}, body: new TextEncoder().encode(JSON.stringify(body)) });
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', reason: 'Forbidden' };
  return {
    ...transport,
    request: (request) => {
      const message = rejectRequest(request);
      if (message !== undefined) return reply(403, { ...status, message, code: 403 });
      const mockBody = mockResponse(request);
      return mockBody === undefined ? transport.request(request) : reply(200, mockBody);
    },
  };
}

class FakeKubelet {
  readonly #cluster: TestCluster;
  readonly #pods: Informer<Pod>;
  readonly #nodes: Informer<Node>;
  readonly #podBehavior: (pod: Pod) => PodBehavior;
  readonly #scheduledActions = new Set<string>();
  /** The last part of the most recently assigned pod IP. */
  #lastHostNumber = 1;

  constructor(
    cluster: TestCluster,
    pods: Informer<Pod>,
    nodes: Informer<Node>,
    podBehavior: (pod: Pod) => PodBehavior,
  ) {
    this.#cluster = cluster;
    this.#pods = pods;
    this.#nodes = nodes;
    this.#podBehavior = podBehavior;
  }

  /** Schedules the pod's next step: binding, becoming ready, exiting or terminating. */
  syncPod(pod: Pod): void {
    const { uid, deletionTimestamp, namespace, name } = pod.metadata;
    const behavior = this.#podBehavior(pod);
    const { client } = this.#cluster;
    if ((pod.spec?.nodeName ?? '') === '') {
      const target = this.#chooseNode(pod);
      if (target === undefined || deletionTimestamp !== undefined) return;
      this.#scheduleOnce(`bind ${uid}`, 0, async () => {
        const body = {
          apiVersion: 'v1',
          kind: 'Binding',
          metadata: { name },
          target: { kind: 'Node', name: target },
        };
        await client.for<Pod>(podKind).post({ namespace, name }, 'binding', body);
      });
      return;
    }
    if (deletionTimestamp !== undefined) {
      this.#scheduleOnce(`stop ${uid}`, behavior.stopAfterMs ?? 100, () =>
        this.#terminatePod(pod, behavior.exitCode ?? 0, true),
      );
      return;
    }
    if (behavior.readyAfterMs !== undefined)
      this.#scheduleOnce(`ready ${uid}`, behavior.readyAfterMs, () => this.#setRunning(pod));
    if (behavior.exitAfterMs !== undefined)
      this.#scheduleOnce(`exit ${uid}`, behavior.exitAfterMs, () =>
        this.#terminatePod(pod, behavior.exitCode ?? 0, false),
      );
  }

  /** Chooses the node of the pod's affinity, or else the one with the fewest pods. */
  #chooseNode(pod: Pod): string | undefined {
    const terms =
      pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
    const pinnedNode = terms?.[0]?.matchFields?.[0]?.values?.[0];
    if (pinnedNode !== undefined) return pinnedNode;
    const countPodsOn = (name: string) =>
      this.#pods.list().filter(({ spec }) => spec?.nodeName === name).length;
    const nodeNames = this.#nodes.list().map(({ metadata }) => metadata.name);
    return nodeNames.sort((a, b) => countPodsOn(a) - countPodsOn(b) || (a < b ? -1 : 1))[0];
  }

  #scheduleOnce(actionKey: string, afterMs: number, run: () => Promise<unknown>): void {
    if (this.#scheduledActions.has(actionKey)) return;
    this.#scheduledActions.add(actionKey);
    this.#cluster.world.timers.setTimeout(() => {
      run().catch((error: unknown) => {
        // The object was deleted or changed in the meantime. The action is retried on the pod's next change.
        this.#scheduledActions.delete(actionKey);
        if (!/not found|modified/.test(String(error)))
          this.#cluster.errors.push(`kubelet, ${actionKey}: ${String(error)}`);
      });
    }, afterMs);
  }

  async #setRunning({ metadata }: Pod): Promise<void> {
    const currentPod = this.#pods.get(`${metadata.namespace}/${metadata.name}`);
    if (currentPod?.metadata.uid !== metadata.uid || currentPod?.metadata.deletionTimestamp !== undefined)
      return;
    if (currentPod?.status?.phase !== 'Pending') return;
    const now = this.#currentTimestamp();
    this.#lastHostNumber += 1;
    const readyCondition = { type: 'Ready', status: 'True', lastTransitionTime: now };
    const podIP = `10.244.1.${this.#lastHostNumber}`;
    const podIPs = [{ ip: podIP }, { ip: `fd00:244:1::${this.#lastHostNumber}` }];
    const status = { phase: 'Running', startTime: now, conditions: [readyCondition], podIP, podIPs };
    await this.#patchStatus(currentPod, status);
  }

  async #terminatePod(pod: Pod, exitCode: number, isDeleting: boolean): Promise<void> {
    const currentPod = this.#pods.get(keyOf(pod));
    if (currentPod?.metadata.uid !== pod.metadata.uid || currentPod === undefined) return;
    const isFinished = currentPod.status?.phase === 'Succeeded' || currentPod.status?.phase === 'Failed';
    if (!isDeleting && currentPod.metadata.deletionTimestamp !== undefined) return;
    if (!isFinished) {
      const now = this.#currentTimestamp();
      const phase = exitCode === 0 && !isDeleting ? 'Succeeded' : 'Failed';
      const terminated = { exitCode, startedAt: now, finishedAt: now };
      const containerStatuses = (pod.spec?.containers ?? []).map(({ name, image = '' }) => ({
        name,
        image,
        imageID: '',
        ready: false,
        restartCount: 0,
        state: { terminated },
      }));
      const readyCondition = {
        type: 'Ready',
        status: 'False',
        reason: 'PodCompleted',
        lastTransitionTime: now,
      };
      await this.#patchStatus(currentPod, {
        ...currentPod.status,
        phase,
        conditions: [readyCondition],
        containerStatuses,
      });
    }
    if (!isDeleting) return;
    const { namespace, name, uid } = pod.metadata;
    const options = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#cluster.client.for<Pod>(podKind).delete({ namespace, name }, options);
  }

  async #patchStatus(pod: Pod, status: NonNullable<Pod['status']>): Promise<void> {
    const { namespace, name } = pod.metadata;
    const target = { namespace, name, subresource: 'status' };
    await this.#cluster.client.for<Pod>(podKind).patch(target, 'merge', { status });
  }

  #currentTimestamp(): string {
    return new Date(this.#cluster.world.clock.nowMs()).toISOString().replace(/\.\d+/, '');
  }
}

/** Returns a valid pod template. */
export function makePodTemplate(labels: Record<string, string>, specOverrides: Record<string, unknown> = {}) {
  return {
    metadata: { name: '', labels },
    spec: { containers: [{ name: 'main', image: 'node:1' }], ...specOverrides },
  };
}
