import {
  type ApiError,
  type KubeObject,
  kinds,
  type OwnerReference,
  type Pod,
  timestamp,
} from '@kubelab/api';
import { type ApiRequest, Client, EventRecorder, keyOf } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { type Step, silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import { type Controller, runControllers } from '../src/controller.js';

export const testStartMs = Date.UTC(2026, 0, 1);
/** Returns the time at the given number of seconds after the start of the test. */
export const atSecond = (seconds: number): string => timestamp(testStartMs + seconds * 1000);
const resourceOf = (object: KubeObject) => kinds.find(({ kind }) => kind === object.kind)?.resource ?? '';

/**
 * Runs one controller against a fixed set of objects, in virtual time. Its writes are recorded and
 * acknowledged but not applied, as if its watch were behind. This lets a test hold the controller in states
 * that are too short-lived to observe in a TestCluster.
 */
export class ControllerFixture {
  /** The entries of the incident timeline that the controller has recorded. */
  readonly incidentSteps: Step[] = [];
  /** Maps a request prefix, such as `POST pods`, to the error with which matching writes fail. */
  readonly writeErrors = new Map<string, ApiError>();
  /** Responses to reads and deletions by path, for APIs that are not built in. A Status sets its code. */
  readonly responses = new Map<string, object>();
  readonly #simulation = createSimulation({ seed: 1, startMs: testStartMs });
  readonly #world = this.#simulation.world('controller-manager');
  readonly #api = new MemoryApi();
  #writes: { readonly target: string; readonly body: KubeObject }[] = [];

  constructor(controller: Controller, ...objects: KubeObject[]) {
    this.put(...objects);
    const [world, api] = [this.#world, this.#api];
    const { log, tracer } = silentTelemetry(world, 'controller-manager', 'test');
    tracer.recordStep = (step) => void this.incidentSteps.push(step);
    const client = new Client({
      request: (request) => this.#respond(request),
      stream: (request) => api.stream(request),
      close: () => api.close(),
    });
    const events = new EventRecorder({ world, log, client: new Client(api), component: 'test' });
    const options = { nodeMonitorGraceMs: 40_000, caPem: '', localVolumeDir: '/' };
    const controllerContext = { world, log, tracer, client, events, options };
    // The controller starts during the first `run`, so its informers list all objects added until then.
    world.timers.setTimeout(
      () => void runControllers([controller], controllerContext, new AbortController().signal),
      0,
    );
  }

  put(...objects: KubeObject[]): this {
    for (const object of objects) this.#api.put(resourceOf(object), object);
    return this;
  }

  remove(object: KubeObject): this {
    this.#api.remove(resourceOf(object), keyOf(object));
    return this;
  }

  /**
   * Advances virtual time and returns the writes made meanwhile, such as `DELETE pods/a`. Omits status
   * updates.
   */
  async collectWrites(durationMs = 1): Promise<string[]> {
    this.#writes = [];
    await Promise.all([
      this.#world.timers.sleep(durationMs),
      this.#simulation.run({ untilMs: this.#simulation.nowMs + durationMs }),
    ]);
    return this.#writes.map(({ target }) => target).filter((target) => !target.endsWith('/status'));
  }

  /**
   * Returns the body of the last write whose method and path contain `text`. Searches only the latest `run`.
   */
  lastWrite(text: string): KubeObject | undefined {
    return this.#writes.findLast(({ target }) => target.includes(text))?.body;
  }

  get writtenStatus(): unknown {
    return this.lastWrite('/status')?.status;
  }

  get events(): string[] {
    return this.#api.events.map(({ reason, message }) => `${reason}: ${message}`);
  }

  async #read(request: ApiRequest) {
    const response = this.responses.get(request.path);
    return response === undefined
      ? this.#api.request(request)
      : {
          code: 'code' in response ? Number(response.code) : 200,
          headers: {},
          body: Buffer.from(JSON.stringify(response)),
        };
  }

  async #respond(request: ApiRequest) {
    const { method, path } = request;
    if (method === 'GET') return this.#read(request);
    const target = `${method} ${path.replace(/^.*?\/v1\/(namespaces\/[^/]+\/)?/, '')}`;
    const body: KubeObject = JSON.parse(new TextDecoder().decode(request.body));
    this.#writes.push({ target, body });
    for (const [prefix, error] of this.writeErrors) if (target.startsWith(prefix)) throw error;
    if (method === 'PATCH' || method === 'DELETE') return this.#read({ method: 'GET', path });
    const storedObject = { ...body, metadata: { ...body.metadata, resourceVersion: '1000' } };
    return { code: 200, headers: {}, body: Buffer.from(JSON.stringify(storedObject)) };
  }
}

export type Metadata = Partial<KubeObject['metadata']>;
export const labels = { app: 'web' };
export const deletionMetadata = { deletionTimestamp: atSecond(0) };
export const templateWithImage = (image: string) => ({
  metadata: { name: '', labels },
  spec: { containers: [{ name: 'main', image }] },
});
/** The part of a spec that all workloads have. */
export const workloadSpec = { selector: { matchLabels: labels }, template: templateWithImage('new') };

/**
 * Returns the apiVersion, kind and metadata of an object in the namespace default. Its name is also its uid.
 */
export function baseObject(kind: string, name: string, overrides: Metadata = {}) {
  const { group, namespaced } = kinds.find((kindInfo) => kindInfo.kind === kind) ?? {};
  const namespace = namespaced ? 'default' : undefined;
  const metadata = {
    name,
    namespace,
    uid: name,
    generation: 1,
    creationTimestamp: atSecond(-100),
    labels,
    ...overrides,
  };
  return { apiVersion: group ? `${group}/v1` : 'v1', kind, metadata };
}

export function ownedBy(
  { apiVersion, kind, metadata: { name, uid = '' } }: KubeObject,
  overrides: Partial<OwnerReference> = {},
) {
  return { ownerReferences: [{ apiVersion, kind, name, uid, controller: true, ...overrides }] };
}

/** A pod on a node. `Ready` stands for a running pod that has been ready since the start of the test. */
export function podInState(state: string, name: string, metadata: Metadata = {}, nodeName = 'a'): Pod {
  const isReady = state === 'Ready';
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: atSecond(0) }];
  return {
    ...baseObject('Pod', name, metadata),
    spec: { nodeName, containers: [] },
    status: { phase: isReady ? 'Running' : state, conditions, podIP: '10.0.0.1' },
  };
}

export const revisionLabels = (hash: string) => ({ labels: { 'controller-revision-hash': hash, ...labels } });

/**
 * Builds one ControllerRevision per image, oldest first. The image also serves as the revision's name and
 * hash.
 */
export function makeRevisions(owner: KubeObject, ...images: string[]): KubeObject[] {
  return images.map((image, index) => ({
    ...baseObject('ControllerRevision', image, ownedBy(owner)),
    revision: index + 1,
    data: { spec: { template: templateWithImage(image) } },
  }));
}
