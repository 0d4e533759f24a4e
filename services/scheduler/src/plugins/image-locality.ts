import type { Plugin } from '../framework/contract.js';

const mebibyte = 1024 * 1024;
/** The total image size at or below which a node scores 0. Both thresholds are those of kube-scheduler. */
const thresholdBytesMin = 23 * mebibyte;
/** A node scores 100 when the total size reaches this many bytes per image of the pod. */
const thresholdMaxPerImage = 1_000 * mebibyte;

/**
 * Adds the default tag: `web` means `web:latest`, and `registry:5000/web` means `registry:5000/web:latest`.
 */
function withDefaultTag(image: string): string {
  return image.lastIndexOf(':') <= image.lastIndexOf('/') ? `${image}:latest` : image;
}

/**
 * Prefers nodes that already have the pod's images, in proportion to their size. Each size is scaled by
 * `spread`, the fraction of nodes that have the image, so that pods do not pile up on the first few nodes
 * that pulled it.
 */
export function imageLocality(): Plugin {
  return {
    name: 'ImageLocality',
    preScore: ({ pod }, _nodes, snapshot) => {
      const nodeCount = snapshot.nodes.length;
      const { initContainers = [], containers = [], volumes = [] } = pod.spec ?? {};
      const imageNames = [
        ...[...initContainers, ...containers].map(({ image = '' }) => image),
        ...volumes.flatMap(({ image }) => image?.reference ?? []),
      ];
      const presentImages = imageNames
        .map(withDefaultTag)
        .map((image) => ({ image, spread: snapshot.countNodesWithImage(image) / nodeCount }))
        .filter(({ spread }) => spread > 0);
      if (presentImages.length === 0) return undefined;
      const thresholdBytesMax = thresholdMaxPerImage * imageNames.length;
      return {
        score: (node) => {
          let weightedBytes = 0;
          for (const { image, spread } of presentImages)
            weightedBytes += Math.trunc((node.imageSizes.get(image) ?? 0) * spread);
          const clampedBytes = Math.min(thresholdBytesMax, Math.max(thresholdBytesMin, weightedBytes));
          return Math.trunc(
            (100 * (clampedBytes - thresholdBytesMin)) / (thresholdBytesMax - thresholdBytesMin),
          );
        },
      };
    },
  };
}
