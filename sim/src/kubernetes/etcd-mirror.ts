import { isKubeObject, type KubeObject } from '@kubelab/api';
import { prefixEnd, type Store, StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';

const registryPrefix = '/registry/';
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** One write to etcd. */
export interface Change {
  readonly key: string;
  readonly revision: number;
  readonly old: KubeObject | undefined;
  /** Undefined after a deletion. */
  readonly object: KubeObject | undefined;
}

/**
 * Mirrors all Kubernetes objects by watching etcd directly, and reports every change in revision order. The
 * simulation's checks read this mirror, so that they do not depend on the apiservers under test.
 */
export class EtcdMirror {
  readonly #objects = new Map<string, KubeObject>();
  readonly #listeners: ((change: Change) => void)[] = [];
  readonly #revisionByKey = new Map<string, number>();
  /** The number of puts and deletions seen so far. */
  writeCount = 0;
  revision = 0;

  onChange(listener: (change: Change) => void): void {
    this.#listeners.push(listener);
  }

  /** All objects of a kind, in the order of their creation. */
  list<T extends KubeObject>(kind: string): T[] {
    const found: T[] = [];
    for (const object of this.#objects.values()) if (isOfKind<T>(object, kind)) found.push(object);
    return found;
  }

  /** Finds an object by its name alone, in any namespace. */
  find<T extends KubeObject>(kind: string, name: string): T | undefined {
    return this.list<T>(kind).find(({ metadata }) => metadata.name === name);
  }

  all(): KubeObject[] {
    return [...this.#objects.values()];
  }

  entries(): Iterable<[string, KubeObject]> {
    return this.#objects.entries();
  }

  revisionOf(key: string): number | undefined {
    return this.#revisionByKey.get(key);
  }

  /** Watches etcd until the simulation ends, and reconnects after errors. */
  async watchStore(world: World, store: Store): Promise<void> {
    const key = encoder.encode(registryPrefix);
    for (;;) {
      try {
        const watch = store.watch({ key, rangeEnd: prefixEnd(key), startRevision: this.revision + 1 });
        for await (const { events, header, fragment } of watch) {
          for (const { type, kv } of events)
            this.#applyChange(decoder.decode(kv.key), kv.modRevision, type === 'put' ? kv.value : undefined);
          // `revision` is the latest revision whose events have all arrived. After a fragment, more events of
          // the same revision may follow.
          this.revision = fragment === true ? header.revision - 1 : header.revision;
        }
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (error.code === 'compacted') throw error;
      }
      await world.timers.sleep(200);
    }
  }

  #applyChange(key: string, revision: number, value: Uint8Array | undefined): void {
    const parsed: unknown = value === undefined ? undefined : JSON.parse(decoder.decode(value));
    const object = isKubeObject(parsed) ? parsed : undefined;
    const old = this.#objects.get(key);
    if (object === undefined) this.#objects.delete(key);
    else this.#objects.set(key, object);
    this.#revisionByKey.set(key, revision);
    this.writeCount += 1;
    this.revision = Math.max(this.revision, revision - 1);
    for (const listener of this.#listeners) listener({ key, revision, old, object });
  }
}

/** Narrows by kind name only. The caller must pass the type that matches `kind`. */
function isOfKind<T extends KubeObject>(object: KubeObject, kind: string): object is T {
  return object.kind === kind;
}
