import type { EndpointSlice } from '@kubelab/api';
import { EndpointSyncLimiter, type Index, type Informer } from '@kubelab/client';
import type { World } from '@kubelab/world';

type Snapshot = ReadonlyMap<string, readonly EndpointSlice[]>;

const serviceKeyOf = ({ metadata }: EndpointSlice): string =>
  `${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name'] ?? ''}`;

/**
 * Gives the Ingress controller the EndpointSlices of each Service. If an endpoint propagation delay is
 * simulated, changes become visible after the same delay as in kube-proxy.
 */
export class DelayedSlices {
  readonly #slices: Informer<EndpointSlice>;
  readonly #slicesByService: Index<EndpointSlice>;
  readonly #syncLimiter: EndpointSyncLimiter | undefined;
  #snapshot: Snapshot | undefined;

  constructor(world: World, slices: Informer<EndpointSlice>) {
    this.#slices = slices;
    this.#slicesByService = slices.addIndex((slice) => [serviceKeyOf(slice)]);
    // The limiter takes a snapshot at each sync, and calls the returned function after the delay to publish
    // it.
    this.#syncLimiter = EndpointSyncLimiter.createIfNeeded(world, () => {
      const snapshot = this.#takeSnapshot();
      return () => {
        this.#snapshot = snapshot;
      };
    });
  }

  /** Must be called after the informer has synced. */
  start(): void {
    if (this.#syncLimiter === undefined) return;
    this.#snapshot = this.#takeSnapshot();
    const changed = () => this.#syncLimiter?.requestSync();
    this.#slices.addHandlers({ changed, deleted: changed });
  }

  /** `serviceKey` is `NAMESPACE/NAME`. */
  get(serviceKey: string): readonly EndpointSlice[] {
    return (this.#snapshot ?? this.#slicesByService).get(serviceKey) ?? [];
  }

  stop(): void {
    this.#syncLimiter?.stop();
  }

  #takeSnapshot(): Snapshot {
    const serviceKeys = this.#slices.list().map(serviceKeyOf);
    return new Map(serviceKeys.map((serviceKey) => [serviceKey, [...this.#slicesByService.get(serviceKey)]]));
  }
}
