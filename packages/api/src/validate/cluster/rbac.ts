import type { ClusterRole, RoleBinding } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { validateDnsSubdomain, validatePathSegment } from '../formats.js';
import { checkSelector } from '../selectors.js';

const rbacGroup = 'rbac.authorization.k8s.io';

/** Validates both ClusterRoles and Roles. A Role has the same fields, except for aggregationRule. */
export const roleValidator: Validator<ClusterRole> = {
  nameFormat: validatePathSegment,
  requiresQualifiedFinalizers: true,
  check(role) {
    for (const rule of role.itemsAt('rules')) {
      const { apiGroups, resources, resourceNames } = rule.fields;
      const urls = rule.ifSet('nonResourceURLs');
      rule.requireField('verbs', 'verbs must contain at least one value');
      if (role.fields.kind === 'Role') urls?.invalid('namespaced rules cannot apply to non-resource URLs');
      if (apiGroups || resources || resourceNames)
        urls?.invalid('rules cannot apply to both regular resources and non-resource URLs');
      if (urls !== undefined) continue;
      rule.requireField('apiGroups', 'resource rules must supply at least one api group');
      rule.requireField('resources', 'resource rules must supply at least one resource');
    }
    const selectors = role
      .ifSet('aggregationRule')
      ?.requireField(
        'clusterRoleSelectors',
        'at least one clusterRoleSelector required if aggregationRule is non-nil',
      );
    for (const selector of selectors?.items() ?? [])
      if (!checkSelector(selector)) selector.invalid('invalid label selector.', null);
  },
};

export const roleBindingValidator: Validator<RoleBinding> = {
  nameFormat: validatePathSegment,
  requiresQualifiedFinalizers: true,
  check(binding, old) {
    const isNamespaced = binding.fields.kind === 'RoleBinding';
    const roleRef = binding.at('roleRef');
    roleRef.at('apiGroup').checkEnum([rbacGroup]);
    roleRef.at('kind').checkEnum(isNamespaced ? ['Role', 'ClusterRole'] : ['ClusterRole']);
    roleRef.requireField('name')?.checkFormat(validatePathSegment);
    for (const subject of binding.itemsAt('subjects')) {
      const name = subject.requireField('name');
      if (subject.fields.kind === 'ServiceAccount') {
        name?.checkFormat(validateDnsSubdomain);
        subject.at('apiGroup').checkEnum(['']);
        if (!isNamespaced) subject.requireField('namespace');
      } else if (subject.at('kind').checkEnum(['ServiceAccount', 'User', 'Group']))
        subject.at('apiGroup').checkEnum([rbacGroup]);
    }
    if (old !== undefined) roleRef.immutable(old.roleRef, 'cannot change roleRef');
  },
};
