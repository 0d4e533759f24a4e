import type { FlowSchema, KubeObject, PriorityLevelConfiguration } from '@kubelab/api';
import { statusErrors } from '@kubelab/api';
import type { Timer, World } from '@kubelab/world';
import { flowSchemaKind, priorityLevelKind } from '../admission/kinds.js';
import { flowControlObjects } from '../objects/bootstrap-objects.js';
import type { Query, RequestInfo } from '../request/request-info.js';
import type { UserInfo } from '../request/scope.js';
import { followCache } from '../storage/follow-cache.js';
import type { Storage } from '../storage/storage.js';
import { Classifier, distinguisherOf } from './classify.js';
import { computeLimits, type Demand, type LevelLimits, rebalanceSeats } from './concurrency.js';
import { type LevelObserver, PriorityLevel, type Release } from './priority-level.js';
import { estimateSeats } from './seats.js';

/** kube-apiserver's --max-requests-inflight and --max-mutating-requests-inflight together. */
export const seatsTotal = 600;
/** The maximum number of open streams: watches, followed logs, upgraded and proxied connections. */
export const streamsMax = 20_000;
/** Interval in which levels lend and borrow seats. */
const borrowEveryMs = 10_000;
/** After a busy time, a level's smoothed demand falls by this factor per interval. */
const demandDecay = 0.977;

const readingVerbs: ReadonlySet<string> = new Set(['get', 'head', 'list', 'watch']);

/** A FlowSchema with its priority level. */
export interface Flow {
  readonly schema: FlowSchema;
  readonly level: PriorityLevel;
  /** Headers of the response that name the schema and the level. */
  readonly headers: Readonly<Record<string, string>>;
  /** Stays the same object when schemas change, because running requests still update it. */
  readonly counts: { executing: number; seats: number; dispatched: number };
}

export interface FlowRequest {
  readonly user: UserInfo;
  readonly info: RequestInfo;
  readonly query: Query;
  readonly signal: AbortSignal;
}

const defaultConfig = {
  schemas: flowControlObjects.flatMap(([kind, object]) =>
    kind === flowSchemaKind ? [object as FlowSchema] : [],
  ),
  levels: flowControlObjects.flatMap(([kind, object]) =>
    kind === priorityLevelKind ? [object as PriorityLevelConfiguration] : [],
  ),
};

/**
 * API priority and fairness (KEP-1040): FlowSchemas assign requests to priority levels, which have a limited
 * number of seats and queues for requests that wait. Until the FlowSchemas and priority levels are loaded,
 * the built-in defaults apply.
 */
export class FlowControl {
  readonly #world: World;
  readonly #storage: Storage;
  readonly #createObserver: (level: string) => LevelObserver;
  readonly #levels = new Map<string, PriorityLevel>();
  #limits = new Map<string, LevelLimits>();
  #flows: readonly Flow[] = [];
  #classifier = new Classifier<Flow>([]);
  /** Requests that have seats. */
  readonly runningRequests = { readOnly: 0, mutating: 0 };
  #openStreams = 0;
  #unsubscribes: (() => void)[] = [];
  #rebalanceTimer: Timer | undefined;

  constructor(world: World, storage: Storage, createObserver: (level: string) => LevelObserver) {
    this.#world = world;
    this.#storage = storage;
    this.#createObserver = createObserver;
    this.#applyConfig();
  }

  start(): void {
    this.#unsubscribes = [flowSchemaKind, priorityLevelKind].map((kind) =>
      followCache(this.#world, this.#storage.cache(kind), () => this.#applyConfig()),
    );
    this.#rebalanceTimer = this.#world.timers.setInterval(() => this.#rebalanceSeats(), borrowEveryMs);
  }

  stop(): void {
    this.#rebalanceTimer?.cancel();
    for (const stop of this.#unsubscribes) stop();
  }

  /** All FlowSchemas in use. */
  get flows(): readonly Flow[] {
    return this.#flows;
  }

  get levels(): ReadonlyMap<string, PriorityLevel> {
    return this.#levels;
  }

  limitsOf(level: string): LevelLimits {
    return this.#limits.get(level) ?? { nominal: 1, lower: 1, upper: 1 };
  }

  /** The number of open streams. */
  get openStreams(): number {
    return this.#openStreams;
  }

  /** Returns undefined only if no schema matches, which `catch-all` prevents. */
  classify(user: UserInfo, info: RequestInfo): Flow | undefined {
    return this.#classifier.find(user, info);
  }

  /**
   * Takes seats for a request. Returns a promise only if it has to wait. Throws or
   * rejects with TooManyRequests (429).
   */
  takeSeats(flow: Flow | undefined, { user, info, query, signal }: FlowRequest): Release | Promise<Release> {
    if (flow === undefined) return () => undefined;
    const { level, schema } = flow;
    const seats = level.isExempt
      ? 1
      : estimateSeats(info, query, {
          levelSeats: level.seatLimit,
          countObjects: () => this.#objectCount(info),
        });
    const distinguisher = () => distinguisherOf(schema, user, info);
    const acquisition = level.acquire({ schema: schema.metadata.name, distinguisher, seats, signal });
    const track = (release: Release) => this.#trackExecution(flow, info, seats, release);
    return acquisition instanceof Promise ? acquisition.then(track) : track(acquisition);
  }

  #trackExecution(flow: Flow, info: RequestInfo, seats: number, release: Release): Release {
    const kind = readingVerbs.has(info.verb) ? 'readOnly' : 'mutating';
    this.runningRequests[kind] += 1;
    flow.counts.executing += 1;
    flow.counts.seats += seats;
    flow.counts.dispatched += 1;
    let isActive = true;
    return () => {
      if (!isActive) return;
      isActive = false;
      this.runningRequests[kind] -= 1;
      flow.counts.executing -= 1;
      flow.counts.seats -= seats;
      release();
    };
  }

  /** Counts a stream until the returned function is called. */
  trackStream(): Release {
    this.#openStreams += 1;
    let isActive = true;
    return () => {
      if (isActive) this.#openStreams -= 1;
      isActive = false;
    };
  }

  /** Throws TooManyRequests if there are too many streams. */
  assertStreamCapacity(): void {
    if (this.#openStreams >= streamsMax)
      throw statusErrors.tooManyRequests('Too many requests, please try again later.', 1);
  }

  #objectCount(info: RequestInfo): number {
    return info.resource && info.kind !== undefined ? this.#storage.objectCountOf(info.kind) : 0;
  }

  /** Applies the objects in the cache. Running and waiting requests keep their seats and queue positions. */
  #applyConfig(): void {
    const schemas = this.#cachedOrDefault<FlowSchema>(flowSchemaKind, defaultConfig.schemas);
    const levels = this.#cachedOrDefault<PriorityLevelConfiguration>(priorityLevelKind, defaultConfig.levels);
    this.#limits = computeLimits(levels, seatsTotal);
    const levelNames = new Set(levels.map(({ metadata }) => metadata.name));
    for (const name of this.#levels.keys()) if (!levelNames.has(name)) this.#levels.delete(name);
    for (const config of levels) {
      const { name } = config.metadata;
      const level =
        this.#levels.get(name) ?? new PriorityLevel(this.#world, config, this.#createObserver(name));
      this.#levels.set(name, level);
      level.config = config;
      // If the level has become exempt, its waiting requests start now.
      level.dispatch();
    }
    const previousFlows = new Map(this.#flows.map((flow) => [flow.schema.metadata.name, flow]));
    this.#flows = schemas.flatMap((schema) => {
      const { name, uid = '' } = schema.metadata;
      const level = this.#levels.get(schema.spec?.priorityLevelConfiguration.name ?? '');
      // A schema without its level has no effect.
      if (level === undefined) return [];
      const counts = previousFlows.get(name)?.counts ?? { executing: 0, seats: 0, dispatched: 0 };
      const headers = {
        'x-kubernetes-pf-flowschema-uid': uid,
        'x-kubernetes-pf-prioritylevel-uid': level.config.metadata.uid ?? '',
      };
      return [{ schema, level, headers: uid === '' ? {} : headers, counts }];
    });
    this.#classifier = new Classifier(this.#flows);
    this.#rebalanceSeats();
  }

  /** Returns the cached objects plus missing mandatory defaults, or all defaults if the cache is empty. */
  #cachedOrDefault<T extends KubeObject>(
    kind: typeof flowSchemaKind,
    defaultObjects: readonly T[],
  ): readonly T[] {
    const cache = this.#storage.cache(kind);
    const cachedObjects = cache.all().map(({ object }) => object as T);
    if (cachedObjects.length === 0) return defaultObjects;
    const cachedNames = new Set(cachedObjects.map(({ metadata }) => metadata.name));
    const isMissing = ({ metadata: { name } }: T) =>
      ['exempt', 'catch-all'].includes(name) && !cachedNames.has(name);
    return [...cachedObjects, ...defaultObjects.filter(isMissing)];
  }

  /** Lets busy levels borrow seats from those that do not need theirs. */
  #rebalanceSeats(): void {
    const demands = new Map<string, Demand>();
    for (const [name, level] of this.#levels) {
      const { peakDemand } = level;
      level.smoothedDemand = Math.max(peakDemand, level.smoothedDemand * demandDecay);
      if (!level.isExempt)
        demands.set(name, { ...this.limitsOf(name), peak: peakDemand, smoothed: level.smoothedDemand });
      level.peakDemand = level.demandedSeats;
    }
    for (const [name, limit] of rebalanceSeats(demands, seatsTotal)) {
      const level = this.#levels.get(name);
      if (level === undefined) continue;
      level.seatLimit = limit;
      level.dispatch();
    }
  }
}
