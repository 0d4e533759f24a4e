import {
  type ApiError,
  type CertificateSigningRequest,
  deepClone,
  deepEqual,
  firstReferencedResource,
  type KindInfo,
  type KubeObject,
  type Node,
  nodeKind,
  normalizeObject,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  statusErrors,
} from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Authorizer } from '../auth/authorize.js';
import { nodeNameOf } from '../auth/node-authorizer.js';
import type { NodeGraph } from '../auth/node-graph.js';
import { joinErrors } from '../auth/rbac.js';
import type { RequestScope, UserInfo } from '../request/scope.js';
import { nameForError } from './name-for-error.js';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE';

/** A write by a kubelet, including the object contents, which the node authorizer does not see. */
export interface NodeWrite {
  readonly operation: Operation;
  readonly kind: KindInfo;
  readonly object: KubeObject;
  /** The stored object, for updates. */
  readonly old?: KubeObject | undefined;
  /** The client's object, for updates. */
  readonly sent?: KubeObject;
  /** Empty for the main resource, and undefined if unknown. */
  readonly subresource?: string | undefined;
}

const mirrorAnnotation = 'kubernetes.io/config.mirror';
const restrictedLabelDomain = 'node-restriction.kubernetes.io';
/**
 * Labels in Kubernetes' domains that a kubelet may set on its node. All other labels in these domains are
 * forbidden, because they influence the placement of workloads.
 */
const kubeletLabels: ReadonlySet<string> = new Set([
  'kubernetes.io/hostname',
  'topology.kubernetes.io/region',
  'topology.kubernetes.io/zone',
  'beta.kubernetes.io/instance-type',
  'node.kubernetes.io/instance-type',
  'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/arch',
  'kubernetes.io/os',
  'kubernetes.io/arch',
]);
const kubeletLabelDomains = ['kubelet.kubernetes.io', 'node.kubernetes.io'];

/**
 * The admission plugin NodeRestriction. A kubelet may write only its own Node, Lease and CSINode and the
 * status of its own pods, and cannot attract workloads or secrets to its node
 * (https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/#noderestriction).
 */
export function restrictNode(scope: RequestScope, graph: NodeGraph, write: NodeWrite): void {
  const nodeName = nodeNameOf(scope.user);
  if (nodeName === undefined) return;
  const { kind, object, operation } = write;
  // Kubernetes checks a deletion with the name in the URL, which a collection lacks.
  const isCollection = scope.request?.verb === 'deletecollection';
  const name = isCollection ? '' : object.metadata.name;
  const forbiddenError = (why: string) =>
    statusErrors.forbidden(kind, nameForError({ ...object.metadata, name }), why);
  if (nodeName === '') throw forbiddenError(`could not determine node from user "${scope.user.name}"`);
  switch (`${kind.group}/${kind.kind}`) {
    case '/Pod':
      if (isCollection) throw statusErrors.notFound(kind, name);
      restrictPod(nodeName, graph, write, forbiddenError);
      return;
    case '/Node':
      if (name !== nodeName)
        throw forbiddenError(`node "${nodeName}" is not allowed to modify node "${name}"`);
      restrictOwnNode(nodeName, withSentSpec(write), forbiddenError);
      return;
    case '/PersistentVolumeClaim':
      restrictPvc(nodeName, withSentSpec(write), forbiddenError);
      return;
    case 'coordination.k8s.io/Lease':
      if (object.metadata.namespace !== 'kube-node-lease')
        throw forbiddenError('can only access leases in the "kube-node-lease" system namespace');
      if (name !== nodeName)
        throw forbiddenError('can only access node lease with the same name as the requesting node');
      return;
    case 'storage.k8s.io/CSINode':
      if (name !== nodeName)
        throw forbiddenError('can only access CSINode with the same name as the requesting node');
      return;
    case 'resource.k8s.io/ResourceSlice':
      // The Node authorizer checks updates, which cannot change the nodeName.
      if (operation !== 'UPDATE' && propertiesOf(object.spec).nodeName !== nodeName)
        throw forbiddenError(
          `can only ${operation.toLowerCase()} ResourceSlice with the same NodeName as the requesting node`,
        );
      return;
    default:
  }
}

type ErrorFactory = (why: string) => ApiError;

/** A forbidden change of the spec is rejected even in a status update, which would ignore it. */
function withSentSpec(write: NodeWrite): NodeWrite {
  const { kind, sent, subresource } = write;
  if (sent === undefined || subresource !== 'status' || deepEqual(sent.spec, write.object.spec)) return write;
  const object = deepClone({ ...write.object, spec: sent.spec });
  normalizeObject(kind, object);
  return { ...write, object };
}

function restrictPod(
  nodeName: string,
  graph: NodeGraph,
  write: NodeWrite,
  forbiddenError: ErrorFactory,
): void {
  const pod = write.object as Pod;
  if (write.operation === 'CREATE') {
    restrictMirrorPod(nodeName, graph, pod, forbiddenError);
    return;
  }
  if (write.operation === 'DELETE') {
    if (pod.spec?.nodeName !== nodeName)
      throw forbiddenError(`node "${nodeName}" can only delete pods with spec.nodeName set to itself`);
    return;
  }
  const old = (write.old ?? write.object) as Pod;
  if (write.subresource === '')
    throw forbiddenError(
      `unexpected operation "UPDATE", node "${nodeName}" can only create and delete mirror pods`,
    );
  if (write.subresource !== undefined && write.subresource !== 'status')
    throw forbiddenError(unexpectedSubresource(write.subresource));
  if (old.spec?.nodeName !== nodeName)
    throw forbiddenError(
      `node "${nodeName}" can only update pod status for pods with spec.nodeName set to itself`,
    );
  if (!deepEqual(old.metadata.labels ?? {}, pod.metadata.labels ?? {}))
    throw forbiddenError(`node "${nodeName}" cannot update labels through pod status`);
  if (!deepEqual(old.status?.resourceClaimStatuses ?? [], pod.status?.resourceClaimStatuses ?? []))
    throw forbiddenError(`node "${nodeName}" cannot update resource claim statues`);
  if (!deepEqual(old.status?.extendedResourceClaimStatus, pod.status?.extendedResourceClaimStatus))
    throw forbiddenError(`node "${nodeName}" cannot update extended resource claim status`);
}

/**
 * Checks mirror pods, which represent a kubelet's static pods. They cannot
 * refer to secrets or other objects.
 */
function restrictMirrorPod(nodeName: string, graph: NodeGraph, pod: Pod, forbiddenError: ErrorFactory): void {
  if (pod.metadata.annotations?.[mirrorAnnotation] === undefined)
    throw forbiddenError(
      `pod does not have "${mirrorAnnotation}" annotation, node "${nodeName}" can only create mirror pods`,
    );
  if (pod.spec?.nodeName !== nodeName)
    throw forbiddenError(`node "${nodeName}" can only create pods with spec.nodeName set to itself`);
  const owners = pod.metadata.ownerReferences ?? [];
  const [owner] = owners;
  if (owners.length > 1)
    throw forbiddenError(
      `node "${nodeName}" can only create pods with a single owner reference set to itself`,
    );
  if (owner === undefined || owner.apiVersion !== 'v1' || owner.kind !== 'Node' || owner.name !== nodeName)
    throw forbiddenError(`node "${nodeName}" can only create pods with an owner reference set to itself`);
  if (owner.controller !== true)
    throw forbiddenError(
      `node "${nodeName}" can only create pods with a controller owner reference set to itself`,
    );
  if (owner.blockOwnerDeletion === true)
    throw forbiddenError(`node "${nodeName}" must not set blockOwnerDeletion on an owner reference`);
  const uid = graph.getNode(nodeName)?.metadata.uid;
  if (uid === undefined) throw statusErrors.notFound(nodeKind, nodeName);
  if (owner.uid !== uid)
    throw forbiddenError(`node ${nodeName} UID mismatch: expected ${owner.uid} got ${uid}`);
  const referencedResource = firstReferencedResource(pod);
  if (referencedResource !== undefined)
    throw forbiddenError(`node "${nodeName}" can not create pods that reference ${referencedResource}`);
}

/**
 * A kubelet may evict only pods on its node. This check runs before the eviction is charged to a disruption
 * budget.
 */
export function assertEvictsOwnPod(user: UserInfo, { metadata, spec }: Pod): void {
  const nodeName = nodeNameOf(user);
  if (nodeName !== undefined && nodeName !== spec?.nodeName)
    throw statusErrors.forbidden(
      podKind,
      metadata.name,
      `node ${nodeName} can only evict pods with spec.nodeName set to itself`,
    );
}

/** A kubelet may not bind pods. This check runs before the pod is read. */
export function assertMayBind(user: UserInfo, podName: string): void {
  if (nodeNameOf(user) !== undefined)
    throw statusErrors.forbidden(podKind, podName, unexpectedSubresource('binding'));
}

function unexpectedSubresource(subresource: string): string {
  return `unexpected pod subresource "${subresource}", only 'status' and 'eviction' are allowed`;
}

const kubeletSigners = ['kubernetes.io/kubelet-serving', 'kubernetes.io/kube-apiserver-client-kubelet'];

/** A kubelet may request kubelet client and serving certificates only for its own node name. */
export async function assertCsrForOwnNode(user: UserInfo, kind: KindInfo, object: KubeObject): Promise<void> {
  const { signerName, request } = (object as CertificateSigningRequest).spec;
  if (nodeNameOf(user) === undefined || !kubeletSigners.includes(signerName)) return;
  // Imported on demand, because few clusters get such requests.
  const { parseCsr } = await import('@kubelab/pki');
  const csr = await parseCsr(Buffer.from(request, 'base64').toString());
  if (csr?.commonName !== user.name)
    throw statusErrors.forbidden(
      kind,
      object.metadata.name,
      `can only create a node CSR with CN=${user.name}`,
    );
}

function restrictOwnNode(nodeName: string, write: NodeWrite, forbiddenError: ErrorFactory): void {
  const newNode = write.object as Node;
  const { labels } = newNode.metadata;
  const old = write.operation === 'UPDATE' ? (write.old as Node | undefined) : undefined;
  if (write.operation === 'CREATE') {
    if (newNode.spec?.configSource !== undefined)
      throw forbiddenError(`node "${nodeName}" is not allowed to create pods with a non-nil configSource`);
    const forbiddenKeys = forbiddenLabels(labels, undefined);
    if (forbiddenKeys.length > 0)
      throw forbiddenError(
        `node "${nodeName}" is not allowed to set the following labels: ${forbiddenKeys.join(', ')}`,
      );
  }
  if (old === undefined) return;
  const configSource = newNode.spec?.configSource;
  if (configSource !== undefined && !deepEqual(configSource, old.spec?.configSource))
    throw forbiddenError(
      `node "${nodeName}" is not allowed to update configSource to a new non-nil configSource`,
    );
  if (!deepEqual(newNode.spec?.taints ?? [], old.spec?.taints ?? []))
    throw forbiddenError(`node "${nodeName}" is not allowed to modify taints`);
  const ownersOf = (version: Node) => version.metadata.ownerReferences ?? [];
  if (!deepEqual(ownersOf(newNode), ownersOf(old)))
    throw forbiddenError(`node "${nodeName}" is not allowed to modify ownerReferences`);
  const forbidden = forbiddenLabels(labels, old.metadata.labels);
  if (forbidden.length > 0) throw forbiddenError(`is not allowed to modify labels: ${forbidden.join(', ')}`);
}

type Labels = Readonly<Record<string, string>> | undefined;

function forbiddenLabels(newLabels: Labels, old: Labels): string[] {
  const keys = [...new Set([...Object.keys(newLabels ?? {}), ...Object.keys(old ?? {})])];
  return keys.filter((key) => newLabels?.[key] !== old?.[key] && isForbiddenLabel(key)).sort();
}

function isForbiddenLabel(key: string): boolean {
  const domain = key.includes('/') ? key.slice(0, key.indexOf('/')) : '';
  const isInDomain = (parent: string) => domain === parent || domain.endsWith(`.${parent}`);
  if (isInDomain(restrictedLabelDomain)) return true;
  if (!isInDomain('kubernetes.io') && !isInDomain('k8s.io')) return false;
  return !kubeletLabels.has(key) && !kubeletLabelDomains.some(isInDomain);
}

function restrictPvc(nodeName: string, write: NodeWrite, forbiddenError: ErrorFactory): void {
  if (write.operation !== 'UPDATE' || write.subresource === '')
    throw forbiddenError('may only update PVC status');
  const protectedFields = (claim: KubeObject) => {
    const { metadata, status, ...rest } = claim as PersistentVolumeClaim;
    const { managedFields: _managed, resourceVersion: _version, ...protectedMetadata } = metadata;
    const {
      capacity: _capacity,
      conditions: _conditions,
      allocatedResources: _allocated,
      allocatedResourceStatuses: _statuses,
      ...protectedStatus
    } = status ?? {};
    return { ...rest, metadata: protectedMetadata, status: protectedStatus };
  };
  if (!deepEqual(protectedFields(write.object), protectedFields(write.old ?? write.object)))
    throw forbiddenError(
      `node "${nodeName}" is not allowed to update fields other than status.quantity and status.conditions`,
    );
}

/**
 * Checks a kubelet's request for a service account token. The token must be bound, by uid, to a pod on its
 * node. The audience must be that of a volume of the pod, or the node needs the verb
 * request-serviceaccounts-token-audience for it (KEP-4412).
 */
export function assertTokenForOwnPod(
  authorizer: Authorizer,
  user: UserInfo,
  tokenRequest: {
    readonly kind: KindInfo;
    readonly namespace: string;
    readonly name: string;
    readonly audiences: readonly string[];
    readonly boundObject: { apiVersion: string; kind: string; name: string; uid: string } | undefined;
  },
): void {
  const nodeName = nodeNameOf(user);
  if (nodeName === undefined) return;
  const { graph } = authorizer;
  const { boundObject, kind, name, namespace, audiences } = tokenRequest;
  const forbiddenError = (why: string) => statusErrors.forbidden(kind, name, why);
  if (
    boundObject === undefined ||
    boundObject.apiVersion !== 'v1' ||
    boundObject.kind !== 'Pod' ||
    boundObject.name === ''
  )
    throw forbiddenError('node requested token not bound to a pod');
  if (boundObject.uid === '') throw forbiddenError('node requested token with a pod binding without a uid');
  const pod = graph.getPod(namespace, boundObject.name);
  if (pod === undefined) throw statusErrors.notFound(podKind, boundObject.name);
  const { uid } = pod.metadata;
  const uidMismatch = `the UID in the bound object reference (${boundObject.uid}) does not match the UID in record`;
  if (boundObject.uid !== uid)
    throw forbiddenError(`${uidMismatch}. The object might have been deleted and then recreated`);
  if (pod.spec?.nodeName !== nodeName)
    throw forbiddenError('node requested token bound to a pod scheduled on a different node');
  if (audiences.length > 1) throw forbiddenError('node may only request 0 or 1 audiences');
  const [audience = ''] = audiences;
  const { isRequested, errors } = graph.findAudience(pod, audience);
  if (isRequested) return;
  if (errors.length > 0)
    throw forbiddenError(`error validating audience ${JSON.stringify(audience)}: ${joinErrors(errors)}`);
  const verb = 'request-serviceaccounts-token-audience';
  if (authorizer.allows(user, { verb, group: '', resource: audience, subresource: '', namespace, name }))
    return;
  const notAuthorized = `${user.name} is not authorized to request tokens for this audience`;
  throw forbiddenError(`audience ${JSON.stringify(audience)} not found in pod spec volume, ${notAuthorized}`);
}
