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
import type { Attributes, PluginParts } from '../contract.js';
import {
  admissionPolicyBindingKind,
  admissionPolicyKind,
  mutatingPolicyBindingKind,
  mutatingPolicyKind,
} from '../kinds.js';
import { type Binding, type Policy, parameterKind } from './bound-policies.js';

const policyKinds = new Map([
  [admissionPolicyBindingKind, admissionPolicyKind],
  [mutatingPolicyBindingKind, mutatingPolicyKind],
]);

/**
 * A policy's messages can reveal its parameters, so its author and that of a binding must be able to read
 * them.
 */
export async function checkParameterRights(parts: PluginParts, attributes: Attributes): Promise<void> {
  const { kind, object } = attributes;
  const policyKind = policyKinds.get(kind);
  const error =
    policyKind === undefined
      ? policyError(parts, attributes)
      : await bindingError(parts, attributes, policyKind);
  if (error !== undefined) throw statusErrors.invalid(kind, object.metadata.name, [error]);
}

function policyError(
  parts: PluginParts,
  { scope: { user }, object, old }: Attributes,
): FieldError | undefined {
  const [wanted, before] = [object, old].map((policy: Policy | undefined) => policy?.spec?.paramKind);
  if (wanted === undefined || deepEqual(wanted, before) || mayRead(parts, user, wanted, {})) return undefined;
  const what = `all objects of the referenced paramKind (kind=${wanted.kind}, apiVersion=${wanted.apiVersion})`;
  return fieldErrors.forbidden('spec.paramKind', `user ${shown(user)} must have "get" permission on ${what}`);
}

async function bindingError(
  parts: PluginParts,
  { scope: { user }, object, old }: Attributes,
  policyKind: KindInfo,
): Promise<FieldError | undefined> {
  const [spec, before] = [object, old].map((binding: Binding | undefined) => binding?.spec);
  const { paramRef, policyName = '' } = spec ?? {};
  if (paramRef === undefined || deepEqual([paramRef, policyName], [before?.paramRef, before?.policyName]))
    return undefined;
  const policy: Policy | undefined = await parts.storage.get(policyKind, '', policyName);
  const { paramKind } = policy?.spec ?? {};
  if (mayRead(parts, user, paramKind, paramRef)) return undefined;
  const lacks = `user ${shown(user)} does not have "get" permission`;
  const unable = (step: string) =>
    fieldErrors.forbidden(
      'spec.paramRef',
      `unable to ${step} to determine minimum required permissions and ${lacks} for all groups, versions and resources`,
    );
  if (policy === undefined) return unable(`get policy ${policyName}`);
  if (paramKind !== undefined && parameterKind(parts, paramKind) === undefined)
    return unable(`resolve paramKind &{${paramKind.apiVersion} ${paramKind.kind}}`);
  return fieldErrors.forbidden('spec.paramRef', `${lacks} on the object referenced by paramRef`);
}

/** An unknown part needs the right for all of its values. */
function mayRead(
  parts: PluginParts,
  user: UserInfo,
  paramKind: ParamKind | undefined,
  { name = '*', namespace = '*' }: ParamRef,
): boolean {
  const group = paramKind === undefined ? '*' : (paramKind.apiVersion?.split('/').at(-2) ?? '');
  const resource = (paramKind && parameterKind(parts, paramKind)?.resource) ?? '*';
  return parts.authorizer.allows(user, { verb: 'get', group, resource, subresource: '', namespace, name });
}

function shown({ name, uid = '', groups, extra = {} }: UserInfo): string {
  const extras = Object.entries(extra).map(([key, values]) => `${key}:[${values.join(' ')}]`);
  return `&{${name} ${uid} [${groups.join(' ')}] map[${extras.sort().join(' ')}]}`;
}
