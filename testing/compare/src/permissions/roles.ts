// Generates the roles and bindings of a seed.

import type { PolicyRule, RoleRef, Subject } from '@kubelab/api';
import { type RandomChoice, repeat } from '../random/pick.js';
import type { Manifest, Manifests } from './contract.js';

export const rbacGroup = 'rbac.authorization.k8s.io';
export const rbacPath = `/apis/${rbacGroup}/v1`;
export const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { part: 'yes' } }] };

const several = <T>(pick: RandomChoice, make: () => T): T[] => [...new Set(repeat(pick(1, 2, 3), make))];

export function pickRule(pick: RandomChoice): PolicyRule {
  const [group, ...resources] = pick<[string, string, ...string[]]>(
    ['', 'pods', 'pods/status', 'pods/log', 'pods/exec', 'pods/eviction', 'pods/*', '*/status', '*'],
    ['', 'secrets', 'configmaps', 'serviceaccounts', 'serviceaccounts/token', '*'],
    ['', 'namespaces', 'namespaces/finalize', 'nodes', 'nodes/proxy', 'services', 'Pods', '*/*'],
    ['apps', 'deployments', 'deployments/scale', '*/scale', '*'],
  );
  return {
    apiGroups: [pick(group, group, '*')],
    resources: several(pick, () => pick(...resources)),
    verbs: several(pick, () =>
      pick('get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection', '*'),
    ),
    ...pick({}, {}, { resourceNames: several(pick, () => pick('a', 'a', 'b', 'new', '*', '', 'a/b', '..')) }),
  };
}

export function pickPathRule(pick: RandomChoice): PolicyRule {
  return {
    nonResourceURLs: several(pick, () =>
      pick('/a', '/a/*', '/a*', '/a**', '/a/b', '/*/b', '/healthz/*', '*'),
    ),
    verbs: [pick('get', 'post', '*')],
  };
}

function pickGrantRule(pick: RandomChoice): PolicyRule {
  return {
    apiGroups: [rbacGroup],
    resources: [pick('roles', 'clusterroles', 'rolebindings', '*')],
    verbs: [pick('escalate', 'bind')],
    ...pick({}, { resourceNames: several(pick, () => pick('a', 'b', 'new', 'sum', 'view', '')) }),
  };
}

function pickImpersonationRules(pick: RandomChoice): PolicyRule[] {
  const resources = [
    ['', 'users'],
    ['', 'groups'],
    ['', 'serviceaccounts'],
    ['authentication.k8s.io', 'uids'],
    ['authentication.k8s.io', pick('userextras', 'userextras/scope', 'userextras/a.test/b', '*')],
  ] as const;
  return resources.map(([group, resource]) => ({
    apiGroups: [group],
    resources: [resource],
    verbs: ['impersonate'],
    ...pick({}, { resourceNames: ['a', 'ann', 'devs'] }),
  }));
}

const groupSubject = (name: string): Subject => ({ kind: 'Group', name });
const clusterRole = (name: string): RoleRef => ({ apiGroup: rbacGroup, kind: 'ClusterRole', name });
const binding = (name: string, roleRef: RoleRef, subjects: Subject[]): Manifest => ({
  metadata: { name },
  roleRef,
  subjects,
});

function pickSubject(pick: RandomChoice, isNamespaced: boolean): Subject {
  return pick<Subject>(
    { kind: 'User', name: pick('ann', 'bob', 'editor', 'devs', 'Ann', '*', 'system:serviceaccount:a:a') },
    groupSubject(pick('devs', 'ops', 'editors')),
    groupSubject(pick('ops', 'ann', 'system:serviceaccounts:a', 'system:unauthenticated')),
    { kind: 'ServiceAccount', name: 'a', namespace: pick('a', 'b', isNamespaced ? '' : 'a') },
  );
}

export function pickRoleRef(pick: RandomChoice, isNamespaced: boolean): RoleRef {
  const reference = clusterRole(pick('a', 'b', 'sum', 'grants', pick('view', 'edit', 'admin', 'missing')));
  return isNamespaced ? pick(reference, { ...reference, kind: 'Role', name: pick('a', 'b') }) : reference;
}

/**
 * The last object of each kind helps to grant the verb `marker`: to the group `MARKER-a` through the
 * aggregated role, and to `MARKER-b` in the namespace b. A server that allows both knows all objects.
 */
export function generateRoles(pick: RandomChoice, marker: string): Manifests {
  const role = (name: string, rules: PolicyRule[], part = 'no'): Manifest => ({
    metadata: { name, labels: { part } },
    rules,
  });
  const markerRules = [{ apiGroups: ['marker'], resources: ['marker'], verbs: [marker] }];
  const pickRules = () => repeat(pick(1, 3, 6), () => pickRule(pick));
  const pickRoles = () => [role('a', pickRules()), role('b', [...pickRules(), pickGrantRule(pick)])];
  const pickBindings = (isNamespaced: boolean) =>
    ['a', 'b', 'c', 'd'].map((name) =>
      binding(
        name,
        pickRoleRef(pick, isNamespaced),
        several(pick, () => pickSubject(pick, isNamespaced)),
      ),
    );
  const editorVerbs = ['patch', 'update', pick('create', 'create', 'get')];
  const audienceRule = {
    apiGroups: [''],
    resources: [pick('other', 'vault', '*')],
    resourceNames: [pick('a', 'b')],
    verbs: ['request-serviceaccounts-token-audience'],
  };
  return {
    [`${rbacPath}/clusterroles`]: [
      role('a', [...pickRules(), pickPathRule(pick)], pick('yes', 'no')),
      role('b', pickRules(), pick('yes', 'no')),
      role('grants', [pickGrantRule(pick), pickPathRule(pick)], pick('yes', 'no')),
      role('editors', [{ apiGroups: [rbacGroup], resources: ['*'], verbs: editorVerbs }]),
      role('deputy', [...pickImpersonationRules(pick), pickGrantRule(pick)]),
      role('audiences', [audienceRule]),
      role('marker', markerRules, 'yes'),
    ],
    [`${rbacPath}/clusterrolebindings`]: [
      ...pickBindings(false),
      binding('editors', clusterRole('editors'), [groupSubject('editors')]),
      binding('deputy', clusterRole('deputy'), [{ kind: 'User', name: 'deputy' }]),
      binding('audiences', clusterRole('audiences'), [groupSubject('system:nodes')]),
      binding('strong', clusterRole('cluster-admin'), [groupSubject('strong')]),
      binding('marker', clusterRole('sum'), [groupSubject(`${marker}-a`)]),
    ],
    [`${rbacPath}/namespaces/a/roles`]: pickRoles(),
    [`${rbacPath}/namespaces/b/roles`]: [...pickRoles(), role('marker', markerRules)],
    [`${rbacPath}/namespaces/a/rolebindings`]: pickBindings(true),
    [`${rbacPath}/namespaces/b/rolebindings`]: [
      ...pickBindings(true),
      binding('marker', { ...clusterRole('marker'), kind: 'Role' }, [groupSubject(`${marker}-b`)]),
    ],
  };
}
