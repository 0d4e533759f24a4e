// Cases for the authorizers: requests and access reviews with any verb, subresource, name and selector.

import { versionPath } from '@kubelab/e2e/connection';
import type { RandomChoice } from '../../random/pick.js';
import type { AccessCase, CaseGenerator } from '../contract.js';
import { identities, pickNode, pickUser } from '../identities.js';

export const reviewsPath = '/apis/authorization.k8s.io/v1';

type Resource = readonly [
  group: string,
  plural: string,
  scope: 'namespace' | 'cluster',
  ...subresources: string[],
];
type Resources = readonly [Resource, ...Resource[]];

const userResources: Resources = [
  ['', 'pods', 'namespace', 'status', 'log', 'exec', 'eviction', 'binding', 'resize', 'proxy'],
  ['', 'secrets', 'namespace'],
  ['', 'configmaps', 'namespace'],
  ['', 'serviceaccounts', 'namespace', 'token'],
  ['', 'services', 'namespace', 'status', 'proxy'],
  ['', 'nodes', 'cluster', 'status', 'proxy'],
  ['', 'namespaces', 'cluster', 'status', 'finalize'],
  ['apps', 'deployments', 'namespace', 'scale', 'status'],
  ['unknown.test', 'pods', 'namespace', 'status'],
];
const nodeResources: Resources = [
  ...userResources,
  ['', 'persistentvolumeclaims', 'namespace', 'status'],
  ['', 'persistentvolumes', 'cluster', 'status'],
  ['', 'endpoints', 'namespace'],
  ['', 'events', 'namespace'],
  ['events.k8s.io', 'events', 'namespace'],
  ['coordination.k8s.io', 'leases', 'namespace'],
  ['storage.k8s.io', 'csinodes', 'cluster', 'status'],
  ['storage.k8s.io', 'csidrivers', 'cluster'],
  ['storage.k8s.io', 'volumeattachments', 'cluster', 'status'],
  ['resource.k8s.io', 'resourceslices', 'cluster', 'status'],
  ['resource.k8s.io', 'resourceclaims', 'namespace', 'status'],
  ['certificates.k8s.io', 'certificatesigningrequests', 'cluster', 'approval'],
  ['certificates.k8s.io', 'clustertrustbundles', 'cluster'],
  ['certificates.k8s.io', 'podcertificaterequests', 'namespace'],
  ['node.k8s.io', 'runtimeclasses', 'cluster'],
];

function pickFieldSelector(pick: RandomChoice): string {
  const pickTerm = () =>
    pick('metadata.name', 'metadata.name', 'spec.nodeName', 'spec.nodeName', 'metadata.namespace') +
    pick('=', '=', '==', '!=') +
    pick('a', 'a', 'b', pick('', 'a/b', '..', 'a%'));
  return pick('', pickTerm(), pickTerm(), `${pickTerm()},${pick(pickTerm(), pickTerm(), 'invalid')}`);
}

function pickRequest(pick: RandomChoice, as: string | undefined, resources: Resources): AccessCase {
  const [group, plural, scope, ...subresources] = pick(...resources);
  const subresource = pick('', pick('', ...subresources));
  // These subresources would connect to an object that exists.
  const name = ['log', 'exec', 'proxy'].includes(subresource) ? 'new' : pick('a', 'a', 'b', 'new');
  const namespace =
    scope === 'cluster' ? '' : pick('a', 'a', 'b', plural === 'leases' ? 'kube-node-lease' : '');
  const target = pick([], [name, subresource]);
  // kubelab deliberately requires `create` for a GET of exec (docs/reference/differences.md).
  const method =
    subresource === 'exec' ? 'POST' : pick('GET', 'GET', 'GET', 'DELETE', 'PATCH', 'POST', 'PUT');
  const segments = [
    method === 'GET' ? pick('', '', '', 'watch') : '',
    namespace && `namespaces/${namespace}`,
    plural,
    ...target,
  ];
  const query = new URLSearchParams({
    fieldSelector: pickFieldSelector(pick),
    ...pick<object>({}, {}, { labelSelector: pick('a=a', '!b', 'a in (') }, { limit: pick('1', '1', 'x') }),
    ...pick<object>({}, { watch: pick('true', '1', 'false', '') }),
  });
  const path = `${versionPath(group === '' ? 'v1' : `${group}/v1`)}/${segments.filter(Boolean).join('/')}?${query}`;
  // A malformed body stops a write before admission, which has its own cases.
  return { as, method, path, body: method === 'GET' ? undefined : '{', mayBeInvalid: true };
}

export const userRequest: CaseGenerator = (pick) =>
  pickRequest(
    pick,
    pick<string | undefined>(pickUser(pick), pickUser(pick), pick('legacy', 'legacy', undefined)),
    userResources,
  );

export const nodeRequest: CaseGenerator = (pick) => pickRequest(pick, pickNode(pick), nodeResources);

/** Reads an object that a pod or volume of permission-objects.yaml may refer to. */
export const nodeGraphRequest: CaseGenerator = (pick) => {
  const namespace = `namespaces/${pick('a', 'a', 'a', 'b')}`;
  const secret = `/api/v1/${namespace}/secrets/${pick('a', 'b', 'pull', 'publish', 'expand', 'controller', 'pending')}`;
  const path = pick(
    secret,
    secret,
    `/api/v1/${namespace}/${pick('configmaps', 'pods', 'serviceaccounts')}/${pick('a', 'b', 'mirror')}`,
    `/api/v1/${namespace}/persistentvolumeclaims/${pick('a', 'b', 'b-data')}`,
    `/api/v1/${pick('persistentvolumes', 'nodes')}/${pick('a', 'b')}`,
    `/apis/resource.k8s.io/v1/${namespace}/resourceclaims/${pick('a', 'b', 'generated')}`,
    `/apis/${pick('resource.k8s.io/v1/resourceslices', 'storage.k8s.io/v1/volumeattachments')}/${pick('a', 'b')}`,
  );
  return { as: pick(pickNode(pick), pick('nodeA', 'nodeA', 'nodeB', 'namelessNode')), method: 'GET', path };
};

const pickPath = (pick: RandomChoice): string =>
  pick(
    '/',
    '/a',
    '/a/',
    '/a/b',
    '/ab',
    '/api',
    '/apis/apps',
    '/version',
    '/healthz',
    '/healthz/ping',
    '/livez/ping',
    '/readyz/',
    '/metrics/slis',
    '/openid/v1/jwks',
  );

export const pathRequest: CaseGenerator = (pick) => ({
  as: pick<string | undefined>(pickUser(pick), pickUser(pick), 'legacy', undefined),
  method: pick('GET', 'GET', 'GET', 'POST', 'HEAD'),
  path: pickPath(pick),
  mayBeInvalid: true,
});

export const accessReview: CaseGenerator = (pick) => {
  const [as, resources] = pick(
    [pickUser(pick), userResources] as const,
    [pickNode(pick), nodeResources] as const,
  );
  const [group, resource, scope, ...subresources] = pick(...resources);
  const requirement = {
    key: 'spec.nodeName',
    operator: pick('In', 'In', 'NotIn'),
    values: pick(['a'], ['a', 'b']),
  };
  const resourceAttributes = {
    group,
    resource: pick(resource, resource, resource, pick(resource, '*')),
    subresource: pick('', pick('', ...subresources)),
    verb: pick('get', 'get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection', '*'),
    namespace: pick(scope === 'cluster' ? '' : 'a', pick('', 'a', 'b', 'kube-node-lease')),
    name: pick('', 'a', 'b'),
    fieldSelector: pick<unknown>(
      undefined,
      { rawSelector: 'spec.nodeName=a' },
      { requirements: [requirement] },
    ),
  };
  const nonResourceAttributes = { verb: pick('get', 'post'), path: pickPath(pick) };
  const spec = pick(true, true, true, false) ? { resourceAttributes } : { nonResourceAttributes };
  const [user, ...groups] = identities[as];
  const post = (caller: string, path: string, reviewSpec: object): AccessCase => ({
    as: caller,
    method: 'POST',
    path: `${reviewsPath}/${path}`,
    body: { spec: reviewSpec },
  });
  return pick(
    post(as, 'selfsubjectaccessreviews', spec),
    post('admin', 'subjectaccessreviews', { user, groups, ...spec }),
    pick(
      post(as, 'namespaces/a/localsubjectaccessreviews', { user, groups, ...spec }),
      post(as, 'selfsubjectrulesreviews', { namespace: pick('a', 'b') }),
    ),
  );
};
