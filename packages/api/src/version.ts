import type { KubernetesVersion, World } from '@kubelab/world';
import { newestMinor, oldestMinor } from './generated/minors.js';

/**
 * Anything that belongs to one cluster and knows which Kubernetes version the cluster emulates, such as a
 * World. There is no global version, because one process can run several clusters.
 */
export type Versioned = Pick<World, 'kubernetesVersion'>;

/** The default version for test clusters, and for stored data that does not record a version. */
export const oldestVersion: KubernetesVersion = { minor: oldestMinor, isStrict: false };
/** The default version for new clusters, except test clusters. */
export const newestVersion: KubernetesVersion = { minor: newestMinor, isStrict: false };
export const versionRange = `1.${oldestMinor} to 1.${newestMinor}`;

export const minorOf = ({ kubernetesVersion }: Versioned): number => kubernetesVersion?.minor ?? oldestMinor;
export const isExact = ({ kubernetesVersion }: Versioned): boolean => kubernetesVersion?.isExact === true;
/** Returns the version with the rules that it has without `--strict`. */
export const withoutExactRules = ({ kubernetesVersion: version }: Versioned): Versioned => ({
  kubernetesVersion: version && { minor: version.minor, isStrict: version.isStrict },
});
export const releaseOf = (cluster: Versioned): string => `v1.${minorOf(cluster)}.0`;
/** The suffix distinguishes kubelab's components from Kubernetes' own. */
export const gitVersionOf = (cluster: Versioned): string => `${releaseOf(cluster)}+kubelab`;

/**
 * Reads `1.37` or `1.37-lenient`, and the forms of other tools: `v1.37.2`, `1.37.x`. Returns undefined for
 * other texts, and for versions that kubelab does not support. A lenient version also accepts input that is
 * valid in the oldest supported version.
 */
export function parseVersion(text: string): KubernetesVersion | undefined {
  const [, digits, lenientSuffix] = /^v?1\.(\d+)(?:\.(?:\d+|x))?(-lenient)?$/.exec(text.trim()) ?? [];
  const minor = Number(digits);
  return minor >= oldestMinor && minor <= newestMinor
    ? { minor, isStrict: lenientSuffix === undefined }
    : undefined;
}

export function versionText({ minor, isStrict }: KubernetesVersion): string {
  return `1.${minor}${isStrict ? '' : '-lenient'}`;
}

/** Returns why a cluster cannot go from one minor version to the other, or undefined if it can. */
export function downgradeErrorMessage(minors: {
  readonly stored: number;
  readonly wanted: number;
}): string | undefined {
  const { stored, wanted } = minors;
  if (wanted >= stored) return undefined;
  return `this cluster has Kubernetes 1.${stored} and cannot go back to 1.${wanted}, which would lose the kinds and fields that it lacks`;
}
