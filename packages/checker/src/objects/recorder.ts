import type { KubeObject } from '@kubelab/api';
import type {
  Difference,
  Entry,
  ObjectIdentity,
  RecordedRequest,
  RecordedResponse,
  RunEvent,
  StoreChange,
} from './contract.js';
import { changedPaths } from './fields.js';
import { type IgnoreRule, ignoredFieldsOf, isHeartbeat, leaseResource } from './ignores.js';
import { keyOf, resourceOf, type StableNames } from './names.js';

/** A run with more entries is reported as never settling. */
const entriesMax = 50_000;
/**
 * A stage (a scenario step and the waits after it) counts as never settling if one object changes `max`
 * times, plus `perObject` times for each other changed object.
 */
const repeatLimits = { max: 200, perObject: 10 } as const;
/** A no-op write that repeats within this time is a busy loop. A slower repeat is a periodic resync. */
const busyLoopMs = 50;

export function actionOf({ verb, subresource }: RecordedRequest): string {
  return subresource === '' ? verb : `${verb}/${subresource}`;
}

export function isWrite({ verb, dryRun }: RecordedRequest): boolean {
  return !dryRun && !['get', 'list', 'watch'].includes(verb);
}

/**
 * Records the object changes, operator requests and watch events of one run. It also counts
 * real activity, so that the run can detect an idle operator. Heartbeats, polling and changes to ignored
 * fields are not activity.
 */
export class Recorder {
  readonly entries: Entry[] = [];
  /** The Leases of leader elections that the operator has written, by key. */
  readonly leases = new Map<string, ObjectIdentity>();
  step = -1;
  /** Incremented for every entry or request that counts as activity. */
  activityCount = 0;
  /** The number of changes in this stage. */
  changeCount = 0;
  readonly #ignores: readonly IgnoreRule[];
  readonly #nowMs: () => number;
  /** The last version of each object, including deleted objects, by key. */
  readonly #objects = new Map<string, KubeObject>();
  readonly #identitiesByUid = new Map<string, ObjectIdentity>();
  /** The last time of each distinct request since the last change. */
  readonly #lastRequestTimesMs = new Map<string, number>();
  readonly #revisionAtRequest = new WeakMap<RecordedRequest, number>();
  readonly #reportedEvents = new Set<string>();
  readonly #repeatsByObject = new Map<
    string,
    { count: number; readonly target: ObjectIdentity; readonly description: string }
  >();
  #highestRepeatCount = 0;
  #revision = 0;

  constructor(ignores: readonly IgnoreRule[], nowMs: () => number) {
    this.#ignores = ignores;
    this.#nowMs = nowMs;
  }

  beginStage(step: number, text: string): void {
    this.step = step;
    this.changeCount = 0;
    this.#repeatsByObject.clear();
    this.#highestRepeatCount = 0;
    this.add({ is: 'step', text });
  }

  /** Adds an entry that counts as activity. */
  add(event: RunEvent): void {
    this.#addEntry(event);
    this.activityCount += 1;
    this.#lastRequestTimesMs.clear();
  }

  recordChange({ type, resource, object, revision }: StoreChange): void {
    this.#revision = revision;
    const target = this.identityOf(resource, object);
    const ignoredFields = ignoredFieldsOf(this.#ignores, target);
    if (ignoredFields === 'all') return;
    const previousObject = this.#objects.get(keyOf(target));
    this.#objects.set(keyOf(target), object);
    if (isHeartbeat(resource, object)) return;
    const paths = type === 'MODIFIED' ? changedPaths(previousObject, object, ignoredFields) : undefined;
    if (paths?.length === 0) return;
    this.add({ is: 'change', type, target, object, revision });
    this.changeCount += 1;
    this.#countRepeat(
      target,
      paths === undefined ? 'is created or deleted' : `changes in ${paths.slice(0, 3).join(', ')}`,
    );
  }

  /** Returns the request's object, or undefined if the object is ignored. */
  recordRequest(request: RecordedRequest): ObjectIdentity | undefined {
    this.#revisionAtRequest.set(request, this.#revision);
    const target = this.#targetOf(request, undefined);
    if (target === undefined) return undefined;
    const { verb, allowsStale } = request;
    const signature = `${actionOf(request)} ${keyOf(target)}`;
    const lastSeenAtMs = this.#lastRequestTimesMs.get(signature);
    this.#lastRequestTimesMs.set(signature, this.#nowMs());
    if (lastSeenAtMs === undefined) {
      this.activityCount += 1;
      if (verb === 'list' || verb === 'watch')
        this.#addEntry({ is: 'read', verb, resource: target.resource, allowsStale });
    } else if (isWrite(request) && this.#nowMs() - lastSeenAtMs < busyLoopMs) {
      this.activityCount += 1;
      this.#countRepeat(target, 'is written without effect');
    }
    return target;
  }

  /** Returns the object of a write that had an effect. */
  recordResponse(request: RecordedRequest, { code, object }: RecordedResponse): ObjectIdentity | undefined {
    if (!isWrite(request)) return undefined;
    if (resourceOf(request) === leaseResource && object !== undefined && isHeartbeat(leaseResource, object)) {
      const lease = this.identityOf(leaseResource, object);
      this.leases.set(keyOf(lease), lease);
    }
    const target = this.#targetOf(request, request.subresource === '' ? object : undefined);
    if (target === undefined) return undefined;
    const isNewer = Number(object?.metadata.resourceVersion) > (this.#revisionAtRequest.get(request) ?? 0);
    // A deletion always counts as an effect: removing the last finalizer returns the old resourceVersion.
    const mayDelete = request.verb === 'delete' || object?.metadata.deletionTimestamp !== undefined;
    const hadEffect = code < 300 && (object === undefined || mayDelete || isNewer);
    this.#addEntry({ is: 'write', action: actionOf(request), target, code, hadEffect });
    return hadEffect ? target : undefined;
  }

  /** Returns the event's object, unless it is ignored or another watch has had the same event. */
  recordEvent(
    watch: RecordedRequest,
    { type, object, revision }: Omit<StoreChange, 'resource'>,
  ): ObjectIdentity | undefined {
    const target = this.#targetOf(watch, object);
    if (target === undefined || this.#reportedEvents.has(`${revision} ${keyOf(target)}`)) return undefined;
    this.#reportedEvents.add(`${revision} ${keyOf(target)}`);
    this.#addEntry({ is: 'event', action: type, target });
    return target;
  }

  identityOf(resource: string, { metadata }: KubeObject): ObjectIdentity {
    const { uid, namespace = '', name, generateName = '', ownerReferences } = metadata;
    const known = this.#identitiesByUid.get(uid ?? '');
    if (known !== undefined) return known;
    // Checks the name's form too, because StatefulSet pods have a generateName but fixed names. A generated
    // name has up to 58 characters of the prefix, and 5 random ones.
    const isGenerated = generateName !== '' && name.slice(0, -5) === generateName.slice(0, 58);
    const owner = this.#identitiesByUid.get(ownerReferences?.[0]?.uid ?? '');
    const identity = { resource, namespace, name, generateName: isGenerated ? generateName : '', owner };
    if (uid !== undefined) this.#identitiesByUid.set(uid, identity);
    return identity;
  }

  get isRunaway(): boolean {
    return (
      this.entries.length > entriesMax ||
      this.#highestRepeatCount > repeatLimits.max + repeatLimits.perObject * this.#repeatsByObject.size
    );
  }

  /** Describes the busiest object of a stage that does not settle, as a difference in the category `rest`. */
  describeUnsettled(stableNames: StableNames): Difference {
    const [busiestObject] = [...this.#repeatsByObject.values()].sort((a, b) => b.count - a.count);
    const object = busiestObject === undefined ? '' : stableNames.idOf(busiestObject.target);
    const cause =
      busiestObject === undefined
        ? 'it keeps sending new requests'
        : `${object} ${busiestObject.description} repeatedly (${busiestObject.count} times)`;
    return { in: 'rest', object, path: '', text: `the operator does not settle: ${cause}` };
  }

  #addEntry(event: RunEvent): void {
    this.entries.push({ step: this.step, ...event });
  }

  #countRepeat(target: ObjectIdentity, description: string): void {
    const count = (this.#repeatsByObject.get(keyOf(target))?.count ?? 0) + 1;
    this.#repeatsByObject.set(keyOf(target), { count, target, description });
    this.#highestRepeatCount = Math.max(this.#highestRepeatCount, count);
  }

  #targetOf(request: RecordedRequest, knownObject: KubeObject | undefined): ObjectIdentity | undefined {
    const { name } = request;
    const resource = resourceOf(request);
    const namespace = resource === 'namespaces' ? '' : request.namespace;
    const generateName = name === '' ? request.generateName : '';
    const object = knownObject ?? this.#objects.get(keyOf({ resource, namespace, name }));
    // Creating a Lease may be leader election or the operator's real work. Only the response shows which.
    const isElection = resource === leaseResource && request.verb !== 'create';
    if (object === undefined ? isElection : isHeartbeat(resource, object)) return undefined;
    const target =
      object === undefined ? { resource, namespace, name, generateName } : this.identityOf(resource, object);
    return ignoredFieldsOf(this.#ignores, target) === 'all' ? undefined : target;
  }
}
