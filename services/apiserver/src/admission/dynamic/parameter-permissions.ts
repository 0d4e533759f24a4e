import {
  deepEqual,
  type FieldError,
  fieldErrors,
  type KindInfo,
  type ParamKind,
  type ParamRef,
  statusErrors,
} from '@kubelab/api';
import type { UserInfo } from '../../request/scope.js';
import type { Attributes, PluginDependencies } from '../contract.js';
import {
  admissionPolicyBindingKind,
  admissionPolicyKind,
  mutatingPolicyBindingKind,
  mutatingPolicyKind,
} from '../kinds.js';
import { type Binding, type Policy, parameterKind } from './bound-policies.js';

const policyKindByBinding = new Map([
  [admissionPolicyBindingKind, admissionPolicyKind],
  [mutatingPolicyBindingKind, mutatingPolicyKind],
]);

/**
 * Checks that the user who writes an admission policy or binding may read its parameter objects, because the
 * policy's messages can reveal their contents.
 */
export async function checkParameterPermissions(
  dependencies: PluginDependencies,
  attributes: Attributes,
): Promise<void> {
  const { kind, object } = attributes;
  const policyKind = policyKindByBinding.get(kind);
  const error =
    policyKind === undefined
      ? checkPolicyAuthor(dependencies, attributes)
      : await checkBindingAuthor(dependencies, attributes, policyKind);
  if (error !== undefined) throw statusErrors.invalid(kind, object.metadata.name, [error]);
}

function checkPolicyAuthor(
  dependencies: PluginDependencies,
  { scope: { user }, object, old }: Attributes,
): FieldError | undefined {
  const [paramKind, oldParamKind] = [object, old].map(
    (policy: Policy | undefined) => policy?.spec?.paramKind,
  );
  if (
    paramKind === undefined ||
    deepEqual(paramKind, oldParamKind) ||
    mayReadParams(dependencies, user, paramKind, {})
  )
    return undefined;
  const target = `all objects of the referenced paramKind (kind=${paramKind.kind}, apiVersion=${paramKind.apiVersion})`;
  return fieldErrors.forbidden(
    'spec.paramKind',
    `user ${formatUser(user)} must have "get" permission on ${target}`,
  );
}

async function checkBindingAuthor(
  dependencies: PluginDependencies,
  { scope: { user }, object, old }: Attributes,
  policyKind: KindInfo,
): Promise<FieldError | undefined> {
  const [spec, oldSpec] = [object, old].map((binding: Binding | undefined) => binding?.spec);
  const { paramRef, policyName = '' } = spec ?? {};
  if (paramRef === undefined || deepEqual([paramRef, policyName], [oldSpec?.paramRef, oldSpec?.policyName]))
    return undefined;
  const policy: Policy | undefined = await dependencies.storage.get(policyKind, '', policyName);
  const { paramKind } = policy?.spec ?? {};
  if (mayReadParams(dependencies, user, paramKind, paramRef)) return undefined;
  const missingPermission = `user ${formatUser(user)} does not have "get" permission`;
  const lookupFailedError = (step: string) =>
    fieldErrors.forbidden(
      'spec.paramRef',
      `unable to ${step} to determine minimum required permissions and ${missingPermission} for all groups, versions and resources`,
    );
  if (policy === undefined) return lookupFailedError(`get policy ${policyName}`);
  if (paramKind !== undefined && parameterKind(dependencies, paramKind) === undefined)
    return lookupFailedError(`resolve paramKind &{${paramKind.apiVersion} ${paramKind.kind}}`);
  return fieldErrors.forbidden('spec.paramRef', `${missingPermission} on the object referenced by paramRef`);
}

/** If the kind, namespace or name is unknown, the user needs the wildcard permission (`*`) for that part. */
function mayReadParams(
  dependencies: PluginDependencies,
  user: UserInfo,
  paramKind: ParamKind | undefined,
  { name = '*', namespace = '*' }: ParamRef,
): boolean {
  const group = paramKind === undefined ? '*' : (paramKind.apiVersion?.split('/').at(-2) ?? '');
  const resource = (paramKind && parameterKind(dependencies, paramKind)?.resource) ?? '*';
  return dependencies.authorizer.allows(user, {
    verb: 'get',
    group,
    resource,
    subresource: '',
    namespace,
    name,
  });
}

/** Formats a user as Go prints the struct, to match Kubernetes' messages. */
function formatUser({ name, uid = '', groups, extra = {} }: UserInfo): string {
  const extras = Object.entries(extra).map(([key, values]) => `${key}:[${values.join(' ')}]`);
  return `&{${name} ${uid} [${groups.join(' ')}] map[${extras.sort().join(' ')}]}`;
}
