import { hasFeature, type PolicyRule, type Versioned } from '@kubelab/api';
import type { UserInfo } from '../request/scope.js';
import { type Attributes, type Decision, noOpinion, type ResourceAttributes } from './attributes.js';
import type { NodeGraph, Vertex } from './node-graph.js';
import { ruleAllows } from './rbac.js';
import { kubeletRules } from './roles/cluster-roles.js';
import { readTrustBundlesRule } from './roles/feature-roles.js';
import { parseRule } from './roles/rules.js';

const userPrefix = 'system:node:';
const allowDecision: Decision = { allowed: true, reason: '' };
const abstain = (reason: string): Decision => ({ allowed: false, reason });
const leaseNamespace = 'kube-node-lease';

/** Returns the node name of a kubelet: a user `system:node:NAME` in the group `system:nodes`. */
export function nodeNameOf({ name, groups }: UserInfo): string | undefined {
  return name.startsWith(userPrefix) && groups.includes('system:nodes')
    ? name.slice(userPrefix.length)
    : undefined;
}

/**
 * Authorizes kubelets. They may access the objects that their pods use, their own Node, Lease and CSINode,
 * and their node's pods and ResourceSlices. For other resources, the rules of the role `system:node` apply
 * (https://kubernetes.io/docs/reference/access-authn-authz/node/). The admission plugin NodeRestriction also
 * checks written objects, which the authorizer does not see.
 */
export class NodeAuthorizer {
  readonly #graph: NodeGraph;
  readonly #cluster: Versioned;
  readonly #staticRules: readonly PolicyRule[];

  constructor(cluster: Versioned, graph: NodeGraph) {
    const featureRules = hasFeature(cluster, 'ClusterTrustBundle') ? [readTrustBundlesRule] : [];
    this.#staticRules = [...kubeletRules, ...featureRules].map(parseRule);
    this.#cluster = cluster;
    this.#graph = graph;
  }

  authorize(user: UserInfo, attributes: Attributes): Decision {
    const nodeName = nodeNameOf(user);
    if (nodeName === undefined) return noOpinion;
    if (nodeName === '') return abstain(`unknown node for user "${user.name}"`);
    const decision = 'path' in attributes ? undefined : this.#decidePerNode(nodeName, attributes);
    return (
      decision ?? (this.#staticRules.some((rule) => ruleAllows(rule, attributes)) ? allowDecision : noOpinion)
    );
  }

  /** Decides about resources for which permissions differ between nodes. Returns undefined for others. */
  #decidePerNode(nodeName: string, attributes: ResourceAttributes): Decision | undefined {
    switch (`${attributes.group}/${attributes.resource}`) {
      case '/secrets':
        return this.#authorizeRead(nodeName, 'secrets', attributes);
      case '/configmaps':
        return this.#authorizeRead(nodeName, 'configmaps', attributes);
      case '/persistentvolumeclaims':
        return attributes.subresource === 'status'
          ? this.#authorizeStatusUpdate(nodeName, 'persistentvolumeclaims', attributes)
          : this.#authorizeGet(nodeName, 'persistentvolumeclaims', attributes);
      case '/persistentvolumes':
        return this.#authorizeGet(nodeName, 'persistentvolumes', attributes);
      case 'resource.k8s.io/resourceclaims':
        return this.#authorizeGet(nodeName, 'resourceclaims', attributes);
      case 'resource.k8s.io/resourceslices':
        return this.#authorizeResourceSlice(nodeName, attributes);
      case 'storage.k8s.io/volumeattachments':
        return this.#authorizeGet(nodeName, 'volumeattachments', attributes);
      case '/serviceaccounts':
        return attributes.verb === 'get' && attributes.subresource === ''
          ? this.#authorizeRead(nodeName, 'serviceaccounts', attributes)
          : this.#authorizeTokenRequest(nodeName, attributes);
      case 'coordination.k8s.io/leases':
        return authorizeLease(nodeName, attributes);
      case 'storage.k8s.io/csinodes':
        return authorizeCsiNode(nodeName, attributes);
      case '/nodes':
        return authorizeNode(nodeName, attributes);
      case '/pods':
        return this.#authorizePod(nodeName, attributes);
      case 'certificates.k8s.io/podcertificaterequests':
        return hasFeature(this.#cluster, 'PodCertificateRequest')
          ? this.#authorizeCreateOrRead(nodeName, 'podcertificaterequests', attributes)
          : noOpinion;
      default:
        return undefined;
    }
  }

  #authorizeRead(nodeName: string, vertex: Vertex, attributes: ResourceAttributes): Decision {
    if (!['get', 'list', 'watch'].includes(attributes.verb))
      return abstain('can only read resources of this type');
    if (attributes.subresource !== '') return abstain('cannot read subresource');
    if (attributes.namespace === '') return abstain('can only read namespaced object of this type');
    return this.#authorizeRelated(nodeName, vertex, attributes);
  }

  #authorizeGet(nodeName: string, vertex: Vertex, attributes: ResourceAttributes): Decision {
    if (attributes.verb !== 'get') return abstain('can only get individual resources of this type');
    if (attributes.subresource !== '') return abstain('cannot get subresource');
    return this.#authorizeRelated(nodeName, vertex, attributes);
  }

  #authorizeStatusUpdate(nodeName: string, vertex: Vertex, attributes: ResourceAttributes): Decision {
    if (attributes.verb !== 'update' && attributes.verb !== 'patch')
      return abstain('can only get/update/patch this type');
    return this.#authorizeRelated(nodeName, vertex, attributes);
  }

  #authorizeTokenRequest(nodeName: string, attributes: ResourceAttributes): Decision {
    if (attributes.verb !== 'create' || attributes.name === '')
      return abstain('can only create tokens for individual service accounts');
    if (attributes.subresource !== 'token')
      return abstain('can only create token subresource of serviceaccount');
    return this.#authorizeRelated(nodeName, 'serviceaccounts', attributes);
  }

  #authorizePod(nodeName: string, attributes: ResourceAttributes): Decision {
    const { verb, subresource } = attributes;
    if (subresource === 'status') return verb === 'update' || verb === 'patch' ? allowDecision : noOpinion;
    if (subresource === 'eviction') return verb === 'create' ? allowDecision : noOpinion;
    return subresource === '' && verb === 'delete'
      ? allowDecision
      : this.#authorizeCreateOrRead(nodeName, 'pods', attributes);
  }

  #authorizeResourceSlice(nodeName: string, attributes: ResourceAttributes): Decision {
    const { verb, subresource } = attributes;
    if (subresource !== '') return abstain('cannot authorize ResourceSlice subresources');
    if (verb === 'create') return allowDecision;
    if (singleObjectVerbs.includes(verb))
      return this.#authorizeRelated(nodeName, 'resourceslices', attributes);
    if (!['list', 'watch', 'deletecollection'].includes(verb)) {
      const verbs = 'get, watch, list, create, update, patch, delete, deletecollection';
      return abstain(`only the following verbs are allowed for a ResourceSlice: ${verbs}`);
    }
    return selectsNode(nodeName, attributes)
      ? allowDecision
      : abstain('can only list/watch/deletecollection resourceslices with nodeName field selector');
  }

  /** Authorizes access to kinds with a `spec.nodeName`. NodeRestriction checks new objects. */
  #authorizeCreateOrRead(nodeName: string, vertex: Vertex, attributes: ResourceAttributes): Decision {
    const { verb, subresource, name } = attributes;
    if (subresource !== '') return noOpinion;
    if (verb === 'create') return allowDecision;
    if (verb === 'get') return this.#authorizeGet(nodeName, vertex, attributes);
    if (verb !== 'list' && verb !== 'watch') return noOpinion;
    if (selectsNode(nodeName, attributes)) return allowDecision;
    if (name !== '') return this.#authorizeRelated(nodeName, vertex, attributes);
    return abstain(`can only list/watch ${vertex} with spec.nodeName field selector`);
  }

  /**
   * Allows access if the node graph links the node to the object, for example through one of its pods.
   * `vertex` is the object's resource type.
   */
  #authorizeRelated(nodeName: string, vertex: Vertex, { namespace, name }: ResourceAttributes): Decision {
    if (name === '') return abstain('No Object name found');
    if (this.#graph.hasPathTo(nodeName, { vertex, namespace, name })) return allowDecision;
    return abstain(`no relationship found between node '${nodeName}' and this object`);
  }
}

const singleObjectVerbs = ['get', 'create', 'update', 'patch', 'delete'];

function selectsNode(nodeName: string, { fieldSelector = [] }: ResourceAttributes): boolean {
  return fieldSelector.some(
    ({ field, equal, value }) => field === 'spec.nodeName' && equal && value === nodeName,
  );
}

function authorizeLease(nodeName: string, { verb, namespace, name }: ResourceAttributes): Decision {
  if (!singleObjectVerbs.includes(verb))
    return abstain('can only get, create, update, patch, or delete a node lease');
  if (namespace !== leaseNamespace)
    return abstain(`can only access leases in the "${leaseNamespace}" system namespace`);
  // The name of a new object is not known yet. NodeRestriction checks it.
  if (verb !== 'create' && name !== nodeName)
    return abstain('can only access node lease with the same name as the requesting node');
  return allowDecision;
}

function authorizeCsiNode(nodeName: string, { verb, subresource, name }: ResourceAttributes): Decision {
  if (!singleObjectVerbs.includes(verb))
    return abstain('can only get, create, update, patch, or delete a CSINode');
  if (subresource !== '') return abstain('cannot authorize CSINode subresources');
  if (verb !== 'create' && name !== nodeName)
    return abstain('can only access CSINode with the same name as the requesting node');
  return allowDecision;
}

function authorizeNode(nodeName: string, { verb, subresource, name }: ResourceAttributes): Decision {
  if (subresource === 'status') return verb === 'update' || verb === 'patch' ? allowDecision : noOpinion;
  if (subresource !== '') return noOpinion;
  if (verb === 'create' || verb === 'update' || verb === 'patch') return allowDecision;
  if (!['get', 'list', 'watch'].includes(verb)) return noOpinion;
  if (name === nodeName) return allowDecision;
  return abstain(
    name === ''
      ? `node '${nodeName}' cannot read all nodes, only its own Node object`
      : `node '${nodeName}' cannot read '${name}', only its own Node object`,
  );
}
