import { type ApiError, type KubeObject, type Pod, podKind } from '@kubelab/api';
import { type CallContext, keyOf } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { isOwnedBy } from '../owners.js';
import { isTerminating } from '../pods.js';

/** If the expected events do not arrive within this time, the cache is compared with the apiserver. */
const expectationTimeoutMs = 30_000;
/** While the cache is behind, the comparison is repeated at this interval. */
const recheckMs = 5_000;

interface Expectation {
  readonly owner: KubeObject;
  creations: number;
  readonly deletions: Set<string>;
  checkAtMs: number;
  /** A write has failed, but may have been executed. */
  isInDoubt: boolean;
}

/**
 * Creations and deletions of pods that the watch has not confirmed yet (client-go's ControllerExpectations).
 * Until then, the controller neither creates nor deletes pods of this owner, so a slow informer never causes
 * duplicates. Expectations do not simply expire: the apiserver must confirm that the cache has missed
 * nothing. Deletions are identified by uid.
 */
export class Expectations {
  readonly #context: ControllerContext;
  readonly #expectationsByOwner = new Map<string, Expectation>();

  constructor(context: ControllerContext) {
    this.#context = context;
  }

  expect(owner: KubeObject, creations: number, deletions: readonly string[]): void {
    this.#expectationsByOwner.set(keyOf(owner), {
      owner,
      creations,
      deletions: new Set(deletions),
      checkAtMs: this.#context.world.clock.monotonicMs() + expectationTimeoutMs,
      isInDoubt: false,
    });
  }

  /** The UID keeps the pods of a predecessor with the same name from being counted. */
  creationObserved(ownerKey: string, ownerUid: string | undefined): void {
    const expectation = this.#expectationsByOwner.get(ownerKey);
    if (expectation !== undefined && expectation.owner.metadata.uid === ownerUid) expectation.creations -= 1;
  }

  deletionObserved(ownerKey: string, uid: string): void {
    this.#expectationsByOwner.get(ownerKey)?.deletions.delete(uid);
  }

  /** A server error, such as a lost connection to etcd, does not prove that the write had no effect. */
  recordFailure(ownerKey: string, failure: ApiError | undefined): void {
    const expectation = this.#expectationsByOwner.get(ownerKey);
    if (expectation !== undefined && (failure?.code ?? 0) >= 500) expectation.isInDoubt = true;
  }

  /**
   * Returns 0 if the cache has all earlier changes. Otherwise the caller must reconcile again after the
   * returned time, because the expected events might never arrive. Call this before reading the cache.
   */
  async remainingMs(ownerKey: string, callContext: CallContext): Promise<number> {
    const { clock } = this.#context.world;
    const expectation = this.#expectationsByOwner.get(ownerKey);
    if (expectation === undefined) return 0;
    const isPending = expectation.creations > 0 || expectation.deletions.size > 0;
    if (!isPending && !expectation.isInDoubt) return 0;
    const remainingMs = expectation.checkAtMs - clock.monotonicMs();
    if (isPending && remainingMs > 0) return remainingMs;
    if (await this.#isCacheCurrent(expectation.owner, callContext)) {
      this.forget(ownerKey);
      return 0;
    }
    expectation.checkAtMs = clock.monotonicMs() + recheckMs;
    return recheckMs;
  }

  forget(ownerKey: string): void {
    this.#expectationsByOwner.delete(ownerKey);
  }

  /** Whether the cache has every creation and deletion of the owner's pods. */
  async #isCacheCurrent(owner: KubeObject, callContext: CallContext): Promise<boolean> {
    const { namespace } = owner.metadata;
    const summaryOf = (pods: readonly Pod[]) =>
      pods
        .filter((pod) => isOwnedBy(pod, owner))
        .map((pod) => `${pod.metadata.uid} ${isTerminating(pod)}`)
        .sort()
        .join();
    const { items } = await this.#context.client.for<Pod>(podKind).list({ namespace }, callContext);
    return summaryOf(items) === summaryOf(this.#context.informer<Pod>(podKind).inNamespace(namespace));
  }
}
