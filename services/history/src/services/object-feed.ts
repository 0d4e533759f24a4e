import { ApiError, isKubeObject, type KindInfo, type KubeObject } from '@kubelab/api';
import { type Client, keyOf } from '@kubelab/client';
import { aborted, type Timer } from '@kubelab/world';
import { type FoundChange, recordOf } from '../changes/change-log.js';
import type { RecorderContext } from '../recorder.js';

/** Lists wait this long, so that the journals, which have the true times, arrive first. */
const listDelayMs = 5_000;
/** Limit of objects whose revisions are remembered. The others are still reported. */
const objectsMax = 50_000;

export interface ObjectUpdate {
  /** Only the metadata, if a list shows that the object is gone. */
  readonly object: KubeObject;
  readonly timeMs: number;
  readonly isDeleted: boolean;
  /** A list has found the object, so its write may be long ago. */
  readonly isListed: boolean;
}

interface KnownObject {
  readonly revision: number;
  readonly timeMs: number;
  readonly stub: KubeObject;
}

/**
 * Reports the states of objects from the apiservers' journals, so an idle cluster costs nothing. It lists
 * them only at the start, and after the loss of an apiserver, whose last writes may be in no journal.
 */
export class ObjectFeed {
  readonly #context: RecorderContext;
  readonly #client: Client;
  readonly #known: ReadonlyMap<KindInfo, Map<string, KnownObject>>;
  readonly #report: (update: ObjectUpdate) => void;
  #timer: Timer | undefined;

  constructor(
    context: RecorderContext,
    client: Client,
    kinds: readonly KindInfo[],
    report: (update: ObjectUpdate) => void,
  ) {
    this.#context = context;
    this.#client = client;
    this.#known = new Map(kinds.map((kind) => [kind, new Map()]));
    this.#report = report;
  }

  /** Resolves when history-0 stops. */
  async run(): Promise<void> {
    await this.#context.sources.each(async ({ name, follow, over }) => {
      if (!name.startsWith('apiserver')) return;
      this.#listSoon();
      const stop = follow((event) => event !== 'refused' && this.#listSoon());
      await aborted(over);
      stop();
    });
    this.#timer?.cancel();
  }

  take(found: FoundChange): void {
    const { group, resource, revision, timeMs, type } = found.change;
    for (const [kind, known] of this.#known) {
      if (kind.resource !== resource || kind.group !== group) continue;
      const { object } = recordOf(found);
      if (!isKubeObject(object)) return;
      const last = known.get(keyOf(object));
      // A later write with a lower revision follows a restore of the store.
      if (last === undefined || revision > last.revision || timeMs > last.timeMs)
        this.#note(known, revision, { object, timeMs, isDeleted: type === 'deleted', isListed: false });
    }
  }

  #note(known: Map<string, KnownObject>, revision: number, update: ObjectUpdate): void {
    const { object, timeMs, isDeleted } = update;
    const { name, namespace = '', labels = {} } = object.metadata;
    const stub = { apiVersion: object.apiVersion, kind: object.kind, metadata: { name, namespace, labels } };
    known.delete(keyOf(object));
    if (!isDeleted && known.size < objectsMax) known.set(keyOf(object), { revision, timeMs, stub });
    this.#report(update);
  }

  #listSoon(): void {
    const { world, stopping, telemetry } = this.#context;
    if (stopping.aborted) return;
    this.#timer ??= world.timers.setTimeout(() => {
      this.#timer = undefined;
      this.#list().catch((error: unknown) => {
        if (stopping.aborted) return;
        if (!(error instanceof ApiError)) throw error;
        telemetry.log.debug({ reason: error.message }, 'Services and workloads cannot be listed yet');
        this.#listSoon();
      });
    }, listDelayMs);
  }

  async #list(): Promise<void> {
    for (const [kind, known] of this.#known) {
      const { items, resourceVersion } = await this.#client.for<KubeObject>(kind).list();
      const seen = { timeMs: this.#context.telemetry.tracer.nowMs(), isListed: true };
      for (const object of items) {
        const revision = Number(object.metadata.resourceVersion);
        if (revision > (known.get(keyOf(object))?.revision ?? 0))
          this.#note(known, revision, { object, isDeleted: false, ...seen });
      }
      const listed = new Set(items.map(keyOf));
      for (const [key, { revision, stub }] of known)
        if (!listed.has(key) && revision <= Number(resourceVersion))
          this.#note(known, revision, { object: stub, isDeleted: true, ...seen });
    }
  }
}
