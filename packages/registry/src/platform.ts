import { isRecord } from '@kubelab/world/helpers';
import { type Descriptor, type ImageIndex, type Platform, RegistryError } from './contract.js';
import { isDigest } from './reference.js';

/** Whether the descriptor refers to an index (one image for several platforms) instead of a manifest. */
export const isIndex = ({ mediaType = '' }: Pick<Descriptor, 'mediaType'>): boolean =>
  mediaType.endsWith('index.v1+json') || mediaType.endsWith('manifest.list.v2+json');

/** The platforms that a machine of each architecture can run, best first: `ARCHITECTURE/VARIANT`. */
const runnablePlatforms: Readonly<Record<string, readonly string[]>> = {
  amd64: ['amd64', 'amd64/v1', '386'],
  arm64: ['arm64', 'arm64/v8', 'arm/v8', 'arm/v7', 'arm/v6', 'arm/v5'],
  arm: ['arm/v7', 'arm', 'arm/v6', 'arm/v5'],
};

const platformName = ({ architecture = '', variant = '' }: Platform): string =>
  variant === '' ? architecture : `${architecture}/${variant}`;

/**
 * Returns the image of an index that this machine can run. If several match equally well, the first wins. An
 * image without a platform matches every machine. Returns undefined if no image matches.
 */
export function choosePlatform(
  manifests: readonly Descriptor[],
  architecture: string,
): Descriptor | undefined {
  const platformNames = runnablePlatforms[architecture] ?? [architecture];
  const linuxManifests = manifests.filter(({ platform }) => platform?.os === 'linux');
  for (const name of platformNames) {
    const matchingManifest = linuxManifests.find(({ platform }) => platformName(platform ?? {}) === name);
    if (matchingManifest !== undefined) return matchingManifest;
  }
  return (
    linuxManifests.find(({ platform }) => platform?.architecture === architecture) ??
    manifests.find(({ platform }) => !isRecord(platform))
  );
}

/** Like choosePlatform. Throws RegistryError that lists the available platforms. */
export function requirePlatform(index: ImageIndex, architecture: string): Descriptor {
  const manifests = (index.manifests ?? []).filter((manifest) => isDigest(manifest?.digest));
  const matchingManifest = choosePlatform(manifests, architecture);
  if (matchingManifest !== undefined) return matchingManifest;
  // Skips build attestations, whose platform is unknown/unknown.
  const availablePlatforms = manifests.flatMap(({ platform }) => {
    const { os = 'unknown' } = platform ?? {};
    return os === 'unknown' ? [] : [`${os}/${platformName(platform ?? {})}`];
  });
  throw new RegistryError(
    'notFound',
    `no match for platform in manifest: not found; the image is for ${availablePlatforms.join(', ') || 'no platform'}, this machine is linux/${architecture}`,
  );
}
