import { findKind, isKubeObject, type KindInfo, type KubeObject, parseDocuments } from '@kubelab/api';

/** A valid object, whose fields are changed one at a time. Paths look like `spec.ports.0.name`. */
export interface Sample {
  /** The apiVersion and the kind: `apps/v1 Deployment`. */
  readonly kind: string;
  /** YAML without apiVersion and kind. A status in it is sent to the subresource. */
  readonly body: string;
  /** Only these fields and those below them change. Default: all. */
  readonly only?: readonly string[];
  /** The fields below these paths do not change, because another sample covers them. */
  readonly skip?: readonly string[];
  /** These paths do not change at all. */
  readonly fixed?: readonly string[];
  /** Further values for some paths. They are tried in creations and updates. */
  readonly also?: Readonly<Record<string, readonly unknown[]>>;
  /** The object is not stored, and so not updated. */
  readonly createOnly?: boolean;
  /** Kubernetes checks the kind's maps in random order, so causes are sorted. */
  readonly unordered?: boolean;
}

/** A sample with its kind and its parsed object. */
export interface Subject {
  readonly sample: Sample;
  readonly kind: KindInfo;
  readonly object: KubeObject;
}

/** The object is named after the namespace, unless the sample has a name. */
export function subjectOf(sample: Sample, namespace: string, position: number): Subject {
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
