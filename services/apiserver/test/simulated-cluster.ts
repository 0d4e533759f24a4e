import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Event, eventKind, type KindInfo, type KubeObject, type Node, nodeKind } from '@kubelab/api';
import { type ApiTransport, Client } from '@kubelab/client';
import { ensurePki } from '@kubelab/pki';
import { type Logger, silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import {
  createRealWorld,
  createSimulation,
  type Simulation,
  type TlsMaterial,
  type World,
} from '@kubelab/world';
import { messageOf, propertiesOf } from '@kubelab/world/helpers';
import { createInProcessTransport, type RunningApiserver, serveApiserver } from '../src/index.js';
import { openMemoryStore } from './test-store.js';

const admin = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] };
const callTimeoutMs = 3_600_000;
/** More simulator events (such as timers) per virtual second indicate a busy loop. */
const simulationEventsPerSecondMax = 20_000;

let sharedTls: Promise<TlsMaterial> | undefined;
/**
 * Creates one certificate for all apiservers of a test file. Tests call the handler directly, so the
 * certificate is never verified.
 */
async function createTestTls(): Promise<TlsMaterial> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-apiserver-'));
  const subject = { commonName: 'apiserver-0', organizations: ['kubelab:apiservers'] };
  const world = createRealWorld({ host: 'apiserver-0' });
  await ensurePki(world, directory, [{ name: 'apiserver-0', hosts: ['127.0.0.1'], ...subject }]);
  const readPem = (file: string) => readFileSync(join(directory, file), 'utf8');
  const tls = {
    caPem: readPem('ca.crt'),
    certPem: readPem('apiserver-0.crt'),
    keyPem: readPem('apiserver-0.key'),
    identity: subject,
  };
  rmSync(directory, { recursive: true, force: true });
  return tls;
}

export interface SimulatedApiserver {
  readonly simulation: Simulation;
  readonly world: World;
  readonly apiserver: RunningApiserver;
  readonly caPem: string;
}

/** Starts an apiserver with a store in memory, in virtual time. */
export async function simulateApiserver(
  seed = 1,
  serviceCidr = '10.96.0.0/16',
  kubernetesVersion?: World['kubernetesVersion'],
): Promise<SimulatedApiserver> {
  sharedTls ??= createTestTls();
  const tls = await sharedTls;
  const simulation = createSimulation({ seed });
  const world = { ...simulation.world('control-plane'), kubernetesVersion };
  const telemetry = silentTelemetry(world, 'apiserver', 'apiserver-0');
  const anyPort = { host: '127.0.0.1', port: 0 };
  // The ports are not real, because the apiserver is called directly.
  const listen = async () => ({ address: anyPort, close: async () => undefined });
  const apiserver = await serveApiserver(
    { ...world, network: { ...world.network, listen } },
    {
      name: 'apiserver-0',
      listen: anyPort,
      secureListen: anyPort,
      advertise: { host: '127.0.0.1', port: 6443 },
      tls,
      telemetry,
      links: createLinks(),
      debug: {},
      serviceCidr,
      defaultTolerationSeconds: 300,
    },
    openMemoryStore(world),
  );
  return { simulation, world, apiserver, caPem: tls.caPem };
}

/** The real apiserver and its clients in virtual time, for tests of controllers. */
export class SimulatedCluster {
  readonly simulation: Simulation;
  readonly world: World;
  readonly client: Client;
  readonly apiserver: RunningApiserver;

  constructor({ simulation, world, apiserver }: SimulatedApiserver) {
    this.simulation = simulation;
    this.world = world;
    this.apiserver = apiserver;
    this.client = new Client(this.transportOf(admin));
  }

  /** Returns a transport with the permissions of a user. */
  transportOf(user: { readonly name: string; readonly groups: readonly string[] }): ApiTransport {
    return createInProcessTransport(this.world, this.apiserver.handler, user);
  }

  /** Returns a logger that appends error messages to `errors`. */
  errorRecordingLogger(component: string): Logger {
    const { log } = silentTelemetry(this.world, component, `${component}-0`);
    return { ...log, error: (fields: object, message: string) => this.#recordError(fields, message) };
  }

  /** Errors that controllers logged: missing permissions, rejected objects, bugs. */
  readonly errors: string[] = [];
  #recordError(fields: object, message: string): void {
    const { error } = propertiesOf(fields);
    const text = `${message}: ${messageOf(error)}`;
    if (!this.errors.includes(text)) this.errors.push(text);
  }

  /** Creates a node that is ready. */
  async addNode(name: string, overrides: Partial<Node> = {}): Promise<Node> {
    const labels = { 'kubernetes.io/hostname': name, ...overrides.metadata?.labels };
    const node: Node = { apiVersion: 'v1', kind: 'Node', ...overrides, metadata: { name, labels } };
    const createdNode = await this.create(nodeKind, node);
    const now = new Date(this.world.clock.nowMs()).toISOString().replace(/\.\d+/, '');
    const readyCondition = { type: 'Ready', status: 'True', lastTransitionTime: now, lastHeartbeatTime: now };
    const status = { conditions: [readyCondition], allocatable: { cpu: '8', memory: '16Gi', pods: '110' } };
    await this.runUntilDone(() => this.client.for<Node>(nodeKind).updateStatus({ ...createdNode, status }));
    // A new node has the taint not-ready until the node lifecycle controller has processed it.
    return this.patch<Node>(nodeKind, name, { spec: { taints: overrides.spec?.taints ?? null } });
  }

  /**
   * Runs virtual time until the call has completed. Cryptography runs on other threads, in real time, so the
   * first virtual seconds also wait in real time. Otherwise a request could reach its time limit on a busy
   * machine.
   */
  async runUntilDone<T>(operation: () => Promise<T>): Promise<T> {
    let isSettled = false;
    const promise = operation();
    const markSettled = () => {
      isSettled = true;
    };
    promise.then(markSettled, markSettled);
    const until = () => isSettled;
    for (let second = 0; second < 50 && !isSettled; second += 1) {
      await this.simulation.run({ untilMs: this.simulation.nowMs + 1_000, until });
      if (!isSettled) await sleep(5);
    }
    await this.simulation.run({ untilMs: this.simulation.nowMs + callTimeoutMs, until });
    return promise;
  }

  create<T extends KubeObject>(kind: KindInfo, object: T): Promise<T> {
    return this.runUntilDone(() => this.client.for<T>(kind).create(object));
  }

  get<T extends KubeObject>(kind: KindInfo, name: string, namespace = 'default'): Promise<T> {
    return this.runUntilDone(() =>
      this.client.for<T>(kind).get(kind.namespaced ? namespace : undefined, name),
    );
  }

  async find<T extends KubeObject>(kind: KindInfo, name: string): Promise<T | undefined> {
    return (await this.list<T>(kind)).find(({ metadata }) => metadata.name === name);
  }

  async list<T extends KubeObject>(kind: KindInfo): Promise<T[]> {
    return (await this.runUntilDone(() => this.client.for<T>(kind).list())).items;
  }

  patch<T extends KubeObject>(
    kind: KindInfo,
    name: string,
    patch: unknown,
    subresource?: string,
  ): Promise<T> {
    const target = { name, ...(kind.namespaced ? { namespace: 'default' } : {}) };
    const fullTarget = subresource === undefined ? target : { ...target, subresource };
    return this.runUntilDone(() => this.client.for<T>(kind).patch(fullTarget, 'merge', patch));
  }

  delete(
    kind: KindInfo,
    name: string,
    options: { propagationPolicy?: string; gracePeriodSeconds?: number } = {},
  ) {
    const target = { name, ...(kind.namespaced ? { namespace: 'default' } : {}) };
    return this.runUntilDone(() => this.client.for(kind).delete(target, options));
  }

  /** Returns `Reason: message` of every Event, sorted by resourceVersion. */
  async events(reason?: string): Promise<string[]> {
    const events = await this.list<Event>(eventKind);
    const matchingEvents = events.filter((event) => reason === undefined || event.reason === reason);
    return matchingEvents
      .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
      .map((event) => `${event.reason}: ${event.message}`);
  }

  /**
   * Advances virtual time. Throws if the simulation is in a busy loop, which happens if two controllers undo
   * each other's work.
   */
  async advance(ms: number): Promise<void> {
    const eventsBefore = this.simulation.eventCount;
    const eventsMax = eventsBefore + simulationEventsPerSecondMax * Math.ceil(ms / 1_000);
    await this.simulation.run({
      untilMs: this.simulation.nowMs + ms,
      until: () => this.simulation.eventCount > eventsMax,
    });
    if (this.simulation.eventCount > eventsMax)
      throw new Error(`more than ${simulationEventsPerSecondMax} events a second\n${this.errors.join('\n')}`);
  }

  /** Advances virtual time until the condition holds. The condition may query the apiserver. */
  async waitUntil(
    description: string,
    condition: () => boolean | Promise<boolean>,
    withinMs = 600_000,
  ): Promise<void> {
    const deadlineMs = this.simulation.nowMs + withinMs;
    while (this.simulation.nowMs <= deadlineMs) {
      if (await condition()) return;
      await this.advance(200);
    }
    throw new Error(`never within ${withinMs} ms: ${description}\n${this.errors.join('\n')}`);
  }
}
