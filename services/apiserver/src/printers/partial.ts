import type { KubeObject } from '@kubelab/api';

/** Version of meta.k8s.io in which a client requests Table or PartialObjectMetadata. */
export type MetaVersion = 'v1' | 'v1beta1';

/** The object's metadata as a PartialObjectMetadata, for clients that request only metadata. */
export function partialMetadata(
  object: KubeObject,
  version: MetaVersion,
): { kind: string; apiVersion: string; metadata: KubeObject['metadata'] } {
  const { metadata } = object;
  return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${version}`, metadata };
}
