// `kubectl create` for ServiceAccounts, RBAC roles and role bindings.

import {
  clusterRoleBindingKind,
  clusterRoleKind,
  type KindInfo,
  roleBindingKind,
  roleKind,
  serviceAccountKind,
} from '@kubelab/api';
import type { Arguments } from '../arguments.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { resolveKinds } from '../discovery.js';
import { rethrowAsFailure } from '../errors.js';
import { type Session, type Verb, writeFlags } from '../session.js';

const apiGroup = 'rbac.authorization.k8s.io';
export const nonResourceVerbPattern = /^(\*|get|put|post|head|options|delete|patch)$/;
export const resourceVerbPattern =
  /^(\*|get|list|watch|create|update|patch|delete|deletecollection|proxy|use|bind|escalate|impersonate)$/;

export const createServiceAccount: Verb = {
  name: 'create serviceaccount|sa',
  usage: 'NAME',
  flags: writeFlags,
  run: async (session) =>
    session.createNamed(serviceAccountKind, {}).catch(rethrowAsFailure('create serviceaccount:')),
};

const buildRoleCommand = (kind: KindInfo): Verb => ({
  name: `create ${kind.singular}`,
  usage: 'NAME --verb=VERB,... --resource=TYPE[/SUBRESOURCE],...',
  flags: [
    '--verb=VERBS',
    '--resource=TYPES',
    '--resource-name=NAME',
    ...(kind.namespaced ? [] : ['--non-resource-url=PATHS']),
    ...writeFlags,
  ],
  run: async (session) => session.createNamed(kind, { rules: await parseRules(session) }),
});

const buildBindingCommand = (kind: KindInfo): Verb => ({
  name: `create ${kind.singular}`,
  usage: `NAME --${kind.namespaced ? '[cluster]' : 'cluster'}role=NAME [--user=NAME] [--serviceaccount=NAMESPACE:NAME]`,
  flags: [
    ...(kind.namespaced ? ['--role=NAME'] : []),
    '--clusterrole=NAME',
    '--user=NAME',
    '--group=NAME',
    '--serviceaccount=NAMESPACE:NAME',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const role = args.text('role');
    if (kind.namespaced && (role === undefined) === (args.text('clusterrole') === undefined))
      throw new KubectlError('exactly one of clusterrole or role must be specified');
    const roleRef = {
      apiGroup,
      kind: role === undefined ? 'ClusterRole' : 'Role',
      name: role ?? args.required('clusterrole'),
    };
    await session
      .createNamed(kind, { roleRef, subjects: parseSubjects(args) })
      .catch(rethrowAsFailure(`create ${kind.singular}:`));
  },
});

export const rbacCreateCommands: readonly Verb[] = [
  buildRoleCommand(roleKind),
  buildRoleCommand(clusterRoleKind),
  buildBindingCommand(roleBindingKind),
  buildBindingCommand(clusterRoleBindingKind),
];

/** Returns one rule for each API group. */
async function parseRules(session: Session) {
  const { args } = session;
  const requireFlagValues = (flag: string) => {
    if (args.allValues(flag).length === 0) throw new KubectlError(`at least one ${flag} must be specified`);
    return args.list(flag).includes('*') ? ['*'] : [...new Set(args.list(flag))];
  };
  const verbs = requireFlagValues('verb');
  const nonResourceURLs = [...new Set(args.list('non-resource-url'))];
  if (nonResourceURLs.length > 0) {
    const isValid =
      verbs.every((verb) => nonResourceVerbPattern.test(verb)) &&
      nonResourceURLs.every((url) => /^(\/[^*]*)?\*?$/.test(url));
    if (isValid && !args.text('resource') && !args.text('resource-name')) return [{ nonResourceURLs, verbs }];
    throw new UnsupportedUsageError(
      '--non-resource-url, except for paths with verbs of HTTP and without resources',
    );
  }
  for (const verb of verbs)
    if (!resourceVerbPattern.test(verb)) session.warn(`Warning: '${verb}' is not a standard resource verb`);
  const resourcesByGroup = new Map<string, string[]>();
  for (const resourceArg of requireFlagValues('resource')) {
    const [type = '', ...subresource] = resourceArg.split('/');
    const kinds = /^(\*($|\.)|users$|groups$)/.test(type)
      ? [{ group: type.replace(/^[^.]*\.?/, ''), resource: type.replace(/\..*/, '') }]
      : await resolveKinds(session, type);
    for (const { group, resource } of kinds)
      resourcesByGroup.set(group, [
        ...(resourcesByGroup.get(group) ?? []),
        [resource, ...subresource].join('/'),
      ]);
  }
  const resourceNames =
    args.allValues('resource-name').length === 0 ? undefined : [...new Set(args.allValues('resource-name'))];
  return [...resourcesByGroup.keys()].sort().map((group) => ({
    apiGroups: [group],
    resources: [...new Set(resourcesByGroup.get(group))],
    resourceNames,
    verbs,
  }));
}

function parseSubjects(args: Arguments) {
  const accounts = args.allValues('serviceaccount').map((text) => {
    const [namespace, name, ...extraParts] = text.split(':');
    if (!namespace || !name || extraParts.length > 0)
      throw new KubectlError('serviceaccount must be <namespace>:<name>');
    return { kind: 'ServiceAccount', namespace, name };
  });
  const subjectsOfKind = (kind: string) =>
    args.allValues(kind.toLowerCase()).map((name) => ({ apiGroup, kind, name }));
  const subjects = [...subjectsOfKind('User'), ...subjectsOfKind('Group'), ...accounts];
  return subjects.length > 0 ? subjects : undefined;
}
