// Normalizes and compares the container image names of a failover test.

import type { PodTemplateSpec } from '@kubelab/api';
import { familiarName, formatReference, ImageNameError, parseReference } from '@kubelab/registry';
import { containersOf } from './objects.js';

const suggestionsMax = 3;

/**
 * Returns the canonical short form of an image name, such as `nginx:latest`. Undefined if the name is
 * invalid.
 */
export function normalizeImageName(text: string): string | undefined {
  try {
    return familiarName(formatReference(parseReference(text)));
  } catch (error) {
    if (error instanceof ImageNameError) return undefined;
    throw error;
  }
}

export function imagesOf(templates: readonly PodTemplateSpec[]): Set<string> {
  return new Set(
    templates.flatMap(containersOf).flatMap(({ image }) => normalizeImageName(image ?? '') ?? []),
  );
}

export function repositoryOf(name: string): string {
  return name.replace(/@.*/, '').replace(/:[^/]*$/, '');
}

/** Finds the available images whose names differ from `missingImage` only by registry, tag or a typo. */
export function similarImages(missingImage: string, availableImages: readonly string[]): string[] {
  // The last segment of the repository, and every form of that segment with one character removed.
  const variantsOf = (name: string): string[] => {
    const baseName = repositoryOf(name).replace(/.*\//, '');
    return [
      baseName,
      ...[...baseName].map((_, index) => baseName.slice(0, index) + baseName.slice(index + 1)),
    ];
  };
  const variants = new Set(variantsOf(missingImage));
  return availableImages
    .filter((name) => variantsOf(name).some((baseName) => variants.has(baseName)))
    .slice(0, suggestionsMax);
}
