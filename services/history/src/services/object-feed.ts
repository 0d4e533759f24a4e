import { ApiError, isKubeObject, type KindInfo, type KubeObject } from '@kubelab/api';
import { type Client, keyOf } from '@kubelab/client';
import { type Timer, waitForAbort } from '@kubelab/world';
import { parseFullRecord, type StoredChange } from '../changes/change-log.js';
import type { RecorderContext } from '../recorder.js';

/**
 * List requests are delayed by this much, so that changes arrive through the apiservers' journals (their
 * streams of telemetry records) first, with their exact times.
 */
const listDelayMs = 5_000;
/**
 * The maximum number of objects per kind whose revisions are tracked. Updates of further objects are still
 * reported.
 */
const objectsMax = 50_000;

export interface ObjectUpdate {
  /** The changed object. It has only metadata if a list request revealed its deletion. */
  readonly object: KubeObject;
  readonly timeMs: number;
  readonly isDeleted: boolean;
  /** The update comes from a list request, so the actual write may be much older than `timeMs`. */
  readonly isFromList: boolean;
}

interface KnownObject {
  readonly revision: number;
  readonly timeMs: number;
  readonly stub: KubeObject;
}

/**
 * Reports object changes like an informer, but reads them from the apiservers' journals instead of watches.
 * It lists objects only at the start, and after the loss of an apiserver, whose last writes may be in no
 * journal.
 */
export class ObjectFeed {
  readonly #context: RecorderContext;
  readonly #client: Client;
  readonly #knownByKind: ReadonlyMap<KindInfo, Map<string, KnownObject>>;
  readonly #onUpdate: (update: ObjectUpdate) => void;
  #listTimer: Timer | undefined;

  constructor(
    context: RecorderContext,
    client: Client,
    kinds: readonly KindInfo[],
    onUpdate: (update: ObjectUpdate) => void,
  ) {
    this.#context = context;
    this.#client = client;
    this.#knownByKind = new Map(kinds.map((kind) => [kind, new Map()]));
    this.#onUpdate = onUpdate;
  }

  /** Resolves when history-0 stops. */
  async run(): Promise<void> {
    await this.#context.sources.runForEach(async ({ name, onConnectionChange, stopSignal }) => {
      if (!name.startsWith('apiserver')) return;
      this.#scheduleList();
      const unsubscribe = onConnectionChange((event) => event !== 'refused' && this.#scheduleList());
      await waitForAbort(stopSignal);
      unsubscribe();
    });
    this.#listTimer?.cancel();
  }

  handleChange(storedChange: StoredChange): void {
    const { group, resource, revision, timeMs, type } = storedChange.change;
    for (const [kind, knownObjects] of this.#knownByKind) {
      if (kind.resource !== resource || kind.group !== group) continue;
      const { object } = parseFullRecord(storedChange);
      if (!isKubeObject(object)) return;
      const previousVersion = knownObjects.get(keyOf(object));
      // Compare times too: after an etcd restore, a later write can have a lower revision.
      if (
        previousVersion === undefined ||
        revision > previousVersion.revision ||
        timeMs > previousVersion.timeMs
      )
        this.#recordUpdate(knownObjects, revision, {
          object,
          timeMs,
          isDeleted: type === 'deleted',
          isFromList: false,
        });
    }
  }

  #recordUpdate(knownObjects: Map<string, KnownObject>, revision: number, update: ObjectUpdate): void {
    const { object, timeMs, isDeleted } = update;
    const { name, namespace = '', labels = {} } = object.metadata;
    const stub = { apiVersion: object.apiVersion, kind: object.kind, metadata: { name, namespace, labels } };
    knownObjects.delete(keyOf(object));
    if (!isDeleted && knownObjects.size < objectsMax)
      knownObjects.set(keyOf(object), { revision, timeMs, stub });
    this.#onUpdate(update);
  }

  #scheduleList(): void {
    const { world, stopping, telemetry } = this.#context;
    if (stopping.aborted) return;
    this.#listTimer ??= world.timers.setTimeout(() => {
      this.#listTimer = undefined;
      this.#list().catch((error: unknown) => {
        if (stopping.aborted) return;
        if (!(error instanceof ApiError)) throw error;
        telemetry.log.debug({ reason: error.message }, 'Services and workloads cannot be listed yet');
        this.#scheduleList();
      });
    }, listDelayMs);
  }

  async #list(): Promise<void> {
    for (const [kind, knownObjects] of this.#knownByKind) {
      const { items, resourceVersion } = await this.#client.for<KubeObject>(kind).list();
      const listFields = { timeMs: this.#context.telemetry.tracer.nowMs(), isFromList: true };
      for (const object of items) {
        const revision = Number(object.metadata.resourceVersion);
        if (revision > (knownObjects.get(keyOf(object))?.revision ?? 0))
          this.#recordUpdate(knownObjects, revision, { object, isDeleted: false, ...listFields });
      }
      const listedKeys = new Set(items.map(keyOf));
      for (const [key, { revision, stub }] of knownObjects)
        if (!listedKeys.has(key) && revision <= Number(resourceVersion))
          this.#recordUpdate(knownObjects, revision, { object: stub, isDeleted: true, ...listFields });
    }
  }
}
