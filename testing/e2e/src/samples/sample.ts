import { findKind, isKubeObject, type KindInfo, type KubeObject, parseDocuments } from '@kubelab/api';

/**
 * A valid API object. Validation tests mutate its fields one at a time and check the API server's responses.
 * Paths look like `spec.ports.0.name`.
 */
export interface Sample {
  /** The apiVersion and the kind: `apps/v1 Deployment`. */
  readonly kind: string;
  /** YAML without apiVersion and kind. The `status` field, if any, is sent to the status subresource. */
  readonly body: string;
  /** Only these fields and their descendants are mutated. Default: all. */
  readonly onlyPaths?: readonly string[];
  /** The fields nested below these paths are not mutated, because another sample covers them. */
  readonly skippedPaths?: readonly string[];
  /**
   * These fields themselves are not mutated, because kubelab's response is known to differ from that of
   * Kubernetes.
   */
  readonly fixedPaths?: readonly string[];
  /** Additional values to try in create and update requests, by path. */
  readonly extraValues?: Readonly<Record<string, readonly unknown[]>>;
  /** Tests only create requests. The object is never stored or updated. */
  readonly createOnly?: boolean;
  /**
   * Sorts the causes of a validation error, because Kubernetes validates this kind's maps in random order.
   */
  readonly sortCauses?: boolean;
}

/** A sample with its kind and its parsed object. */
export interface ParsedSample {
  readonly sample: Sample;
  readonly kind: KindInfo;
  readonly object: KubeObject;
}

/** Parses a sample's YAML. The object is named after the namespace, unless the sample has a name. */
export function parseSample(sample: Sample, namespace: string, position: number): ParsedSample {
  const [apiVersion = '', kindName = ''] = sample.kind.split(' ');
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const kind = findKind({ group, version, kind: kindName });
  const object = Object.assign(
    { apiVersion, kind: kindName, metadata: {} },
    parseDocuments(sample.body.replace('NAMESPACE', namespace))[0],
  );
  object.metadata = { name: `${namespace}-${position}`, ...object.metadata };
  if (kind === undefined || !isKubeObject(object)) throw new Error(`a sample of ${sample.kind} is malformed`);
  return { sample, kind, object };
}
