// Writes of roles and bindings by users who may lack the permissions that these grant.

import { patchTypes } from '@kubelab/e2e/connection';
import type { RandomChoice } from '../../random/pick.js';
import type { AccessCase, CaseGenerator } from '../contract.js';
import { aggregationRule, pickPathRule, pickRoleRef, pickRule, rbacGroup, rbacPath } from '../roles.js';

const pickMetadata = (pick: RandomChoice): object =>
  pick<object>(
    {},
    { labels: { [`${rbacGroup}/aggregate-to-view`]: 'true' } },
    { labels: { part: 'yes' } },
    { annotations: { a: 'b' } },
    { finalizers: ['a.test/b'] },
    { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'a', uid: 'uid(nodes/a)' }] },
  );

function pickWrite(
  pick: RandomChoice,
  { kind, name }: { kind: string; name: string },
  fields: object,
): AccessCase {
  const as = pick('editor', 'editor', 'deputy', 'deputy', pick('bob', 'legacy', 'nodeGroupOnly'));
  const scope = kind.startsWith('Cluster') ? '' : `/namespaces/${pick('a', 'b')}`;
  const collection = `${rbacPath}${scope}/${kind.toLowerCase()}s`;
  const path = `${collection}/${name}`;
  const body = { apiVersion: `${rbacGroup}/v1`, kind, metadata: { name }, ...fields };
  const headers = { 'content-type': patchTypes.apply };
  return pick<AccessCase>(
    { as, method: 'POST', path: collection, body },
    { as, method: 'PUT', path, body },
    { as, method: 'PATCH', path: `${path}?fieldManager=a&force=true`, headers, body },
    { as, method: 'PATCH', path, body: fields },
    { as, method: 'PATCH', path, body: { metadata: pickMetadata(pick) } },
  );
}

export const roleWrite: CaseGenerator = (pick) => {
  const kind = pick('Role', 'ClusterRole');
  const rules = pick(
    [],
    [pickRule(pick)],
    [pickRule(pick)],
    [pickRule(pick), pickRule(pick)],
    [pickPathRule(pick)],
  );
  return pickWrite(pick, { kind, name: pick('a', 'b', 'new') }, { rules });
};

export const aggregatedRoleWrite: CaseGenerator = (pick) => {
  const name = pick('sum', 'sum', 'a', 'new', 'view', 'cluster-admin');
  return pickWrite(
    pick,
    { kind: 'ClusterRole', name },
    {
      ...pick<object>({}, { rules: [] }, { rules: [pickRule(pick)] }),
      aggregationRule: pick<unknown>(undefined, undefined, null, aggregationRule, {
        clusterRoleSelectors: pick([], [{}]),
      }),
    },
  );
};

export const bindingWrite: CaseGenerator = (pick) => {
  const kind = pick('RoleBinding', 'ClusterRoleBinding');
  return pickWrite(
    pick,
    { kind, name: pick('a', 'b', 'new', 'new') },
    {
      roleRef: pickRoleRef(pick, kind === 'RoleBinding'),
      subjects: pick([], [{ kind: 'User', name: 'editor' }]),
    },
  );
};
