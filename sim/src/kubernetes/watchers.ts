import {
  endpointSliceKind,
  findKind,
  type KindInfo,
  type KubeObject,
  podKind,
  serviceKind,
} from '@kubelab/api';
import { type Client, Informer, keyOf } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { Violation } from '../invariants.js';
import type { EtcdMirror } from './etcd-mirror.js';

export const watcherHosts = ['watcher-0', 'watcher-1'] as const;
const watchedKinds: readonly (KindInfo | undefined)[] = [
  podKind,
  serviceKind,
  endpointSliceKind,
  findKind({ group: 'apps', version: 'v1', kind: 'StatefulSet' }),
];

/**
 * A simulated client that runs informers to verify the watch guarantees: no event may repeat or lower an
 * object's resourceVersion, and the informer caches must eventually match etcd.
 */
export class Watcher {
  readonly #name: string;
  readonly #fail: (violation: Violation) => void;
  readonly #informers: { readonly kind: KindInfo; readonly informer: Informer<KubeObject> }[] = [];
  /** The last version seen of each object, including deleted ones. */
  readonly #versionByUid = new Map<string, number>();
  /** Number of changes seen. */
  eventCount = 0;

  constructor(dependencies: { world: World; client: Client }, fail: (violation: Violation) => void) {
    const { world, client } = dependencies;
    this.#name = world.host;
    this.#fail = fail;
    const { log } = silentTelemetry(world, 'watcher', world.host);
    for (const kind of watchedKinds) {
      if (kind === undefined) continue;
      const informer = new Informer<KubeObject>(client, kind, { world, log });
      informer.addHandlers({
        changed: (object) => this.#checkEvent(kind, object, 'changed'),
        deleted: (object) => this.#checkEvent(kind, object, 'deleted'),
      });
      informer.start();
      this.#informers.push({ kind, informer });
    }
  }

  #checkEvent(kind: KindInfo, object: KubeObject, eventType: 'changed' | 'deleted'): void {
    this.eventCount += 1;
    const { uid = '', name, resourceVersion } = object.metadata;
    const version = Number(resourceVersion);
    const lastVersion = this.#versionByUid.get(uid) ?? 0;
    // If an object is missing after a relist, the informer reports its deletion with the last known version.
    const isOutOfOrder = eventType === 'changed' ? version <= lastVersion : version < lastVersion;
    if (isOutOfOrder)
      this.#fail(
        new Violation(
          'watch',
          `${this.#name}: ${kind.kind} ${name} ${eventType} to ${version} after ${lastVersion}`,
        ),
      );
    // A deleted object gets an infinite version, so that any later event for its UID is a violation.
    this.#versionByUid.set(uid, eventType === 'deleted' ? Number.POSITIVE_INFINITY : version);
  }

  /**
   * Lists the differences between the informer caches and `history`, which has the objects that etcd
   * currently stores.
   */
  findMismatches(history: EtcdMirror): string[] {
    return this.#informers.flatMap(({ kind, informer }) => {
      const describe = (object: KubeObject, version: string | number | undefined) =>
        `${keyOf(object)}@${version}`;
      const cachedVersions = informer
        .list()
        .map((object) => describe(object, object.metadata.resourceVersion));
      const storedVersions = [...history.entries()]
        .filter(([, object]) => object.kind === kind.kind)
        .map(([key, object]) => describe(object, history.revisionOf(key)));
      const missingVersions = storedVersions.filter((line) => !cachedVersions.includes(line));
      return missingVersions.length === 0 && cachedVersions.length === storedVersions.length
        ? []
        : [
            `${this.#name} has ${cachedVersions.length} ${kind.resource}, the store ${storedVersions.length}; it lacks [${missingVersions}]`,
          ];
    });
  }
}
