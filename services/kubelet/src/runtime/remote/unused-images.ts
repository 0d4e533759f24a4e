/** An image in a CRI runtime. */
interface RemoteImage {
  readonly id: string;
  readonly repoTags: readonly string[];
  /** Set by the runtime for images that must never be removed, such as the pause image. */
  readonly pinned: boolean;
}

/** Kubernetes' --minimum-image-ttl-duration: a pod that has just pulled an image is about to use it. */
const unusedMinMs = 120_000;
/**
 * Pause images are never removed. containerd before 1.7 neither pins them nor lists pause containers, so they
 * would look unused. Without the image, no pod can start on a machine that reaches no registry.
 */
const pauseImagePattern = /[/-]pause:[^/]+$/;

/**
 * Tracks when each image was last used, for image garbage collection. The Container Runtime Interface does
 * not report this, so an image that is new to this kubelet counts as used when it is first seen.
 */
export class UnusedImages {
  readonly #lastUsedAtMs = new Map<string, number>();

  /**
   * Returns the images that may be removed, least recently used first. `usedReferences` has the ids and names
   * of the images of all containers.
   */
  selectForRemoval(
    images: readonly RemoteImage[],
    usedReferences: ReadonlySet<string>,
    nowMs: number,
  ): RemoteImage[] {
    const existingIds = new Set(images.map(({ id }) => id));
    for (const id of this.#lastUsedAtMs.keys()) if (!existingIds.has(id)) this.#lastUsedAtMs.delete(id);
    for (const { id, repoTags } of images) {
      const isUsed = usedReferences.has(id) || repoTags.some((name) => usedReferences.has(name));
      if (isUsed || !this.#lastUsedAtMs.has(id)) this.#lastUsedAtMs.set(id, nowMs);
    }
    const lastUseTimeOf = ({ id }: RemoteImage) => this.#lastUsedAtMs.get(id) ?? nowMs;
    return images
      .filter(({ pinned, repoTags }) => !pinned && !repoTags.some((name) => pauseImagePattern.test(name)))
      .filter((image) => nowMs - lastUseTimeOf(image) >= unusedMinMs)
      .sort((a, b) => lastUseTimeOf(a) - lastUseTimeOf(b));
  }
}
