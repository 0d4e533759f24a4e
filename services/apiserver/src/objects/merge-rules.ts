import type { KindInfo, KubeObject } from '@kubelab/api';
import { deploymentKind } from '@kubelab/api';

/** Defines which part of an object an endpoint may change. For example, /status cannot change the spec. */
export interface MergeRule {
  /** Empty for the object itself. */
  readonly subresource: string;
  /** Takes the writable fields from the request's object, and all other fields from the stored object. */
  readonly merge: (kind: KindInfo, old: KubeObject, sentObject: KubeObject) => KubeObject;
  /**
   * Reduces a server-side apply patch to the fields that this endpoint writes. The other fields get no field
   * manager and cause no conflicts.
   */
  readonly filterApply?: (kind: KindInfo, intent: KubeObject) => KubeObject;
  /** The server itself makes the change, so the status needs no validation. */
  readonly isServerWrite?: boolean;
}

/** Leaves out the fields that an update of the main endpoint ignores. Those fields get no field manager. */
export function withoutIgnoredFields(kind: KindInfo, object: KubeObject): KubeObject {
  if (!kind.hasStatus) return object;
  const { status: _status, ...rest } = object;
  if (kind.custom === undefined && kind.kind === 'CertificateSigningRequest') delete rest.spec;
  return rest;
}

/** The main endpoint changes everything but the status. */
export const mainMergeRule: MergeRule = {
  subresource: '',
  filterApply: withoutIgnoredFields,
  merge: (kind, old, sentObject) => {
    if (!kind.hasStatus) return sentObject;
    const { status: _status, ...rest } = sentObject;
    return old.status === undefined ? rest : { ...rest, status: old.status };
  },
};

/**
 * Kinds whose /status endpoint does not change labels, annotations, finalizers and
 * owners (ResetObjectMetaForStatus).
 */
const statusOnlyKinds: ReadonlySet<string> = new Set([
  'APIService',
  'CustomResourceDefinition',
  'FlowSchema',
  'PriorityLevelConfiguration',
  'ResourceClaim',
  'ValidatingAdmissionPolicy',
]);

/** The /status endpoint changes the status and, for most kinds, the metadata. */
export const statusMergeRule: MergeRule = {
  subresource: 'status',
  filterApply: (_kind, { apiVersion, kind, metadata, status }) =>
    status === undefined ? { apiVersion, kind, metadata } : { apiVersion, kind, metadata, status },
  merge: (kind, old, sentObject) => {
    const { managedFields } = sentObject.metadata;
    const isStatusOnly = kind.custom !== undefined || statusOnlyKinds.has(kind.kind);
    const metadata = isStatusOnly ? { ...old.metadata, managedFields } : { ...sentObject.metadata };
    // Validation rejects another uid, which makes it a precondition. Kubernetes ignores it for these kinds.
    const ignoresUid = kind.custom !== undefined || kind.group === 'flowcontrol.apiserver.k8s.io';
    if (!ignoresUid) metadata.uid = sentObject.metadata.uid ?? old.metadata.uid;
    if (kind === deploymentKind) metadata.labels = old.metadata.labels;
    // Kubelets must not change the owners of their pods.
    if (kind.kind === 'Pod') metadata.ownerReferences = old.metadata.ownerReferences;
    const { status: _status, ...rest } = old;
    return { ...rest, ...(sentObject.status === undefined ? {} : { status: sentObject.status }), metadata };
  },
};
