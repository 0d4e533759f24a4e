import type { FieldError } from '../contract.js';
import type { Service } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { isIP } from '../values/ip.js';
import { oneOf } from './common.js';
import { ipText } from './pod-fields.js';

type Spec = NonNullable<Service['spec']>;

const familyNames = { 4: 'IPv4', 6: 'IPv6' } as const;
export type IpFamily = (typeof familyNames)[4 | 6];
const policies = ['PreferDualStack', 'RequireDualStack', 'SingleStack'];

/** Returns the family of an IP address as `ipFamilies` and `addressType` name it. */
export function ipFamilyOf(address: string): IpFamily {
  return familyNames[isIP(address) === 6 ? 6 : 4];
}

/** Clients of Kubernetes 1.19 and earlier know only `clusterIP`. */
function addressesIn({ clusterIP = '', clusterIPs }: Spec): readonly string[] {
  return clusterIPs ?? (clusterIP === '' ? [] : [clusterIP]);
}

/** Checks `clusterIP`, `clusterIPs`, `ipFamilies` and `ipFamilyPolicy`, and that they agree. */
export function serviceFamilyErrors(spec: Spec): FieldError[] {
  const { clusterIP = '', ipFamilies = [], ipFamilyPolicy } = spec;
  const addresses = addressesIn(spec);
  const field = 'spec.clusterIPs';
  const errors: FieldError[] = [];
  if (clusterIP === '' && addresses.length > 0)
    errors.push(fieldErrors.invalid(field, addresses, 'must be empty when `clusterIP` is not specified'));
  else if (clusterIP !== '' && addresses[0] !== clusterIP)
    errors.push(fieldErrors.invalid(field, addresses, 'first value must match `clusterIP`'));
  for (const [at, family] of ipFamilies.entries()) {
    errors.push(...oneOf(`spec.ipFamilies[${at}]`, family, Object.values(familyNames)));
    if (ipFamilies.indexOf(family) < at) errors.push(fieldErrors.duplicate(`spec.ipFamilies[${at}]`, family));
  }
  errors.push(...oneOf('spec.ipFamilyPolicy', ipFamilyPolicy, policies));
  const malformed = malformedAddresses(addresses);
  errors.push(...malformed);
  if (addresses.length > 2)
    errors.push(fieldErrors.invalid(field, addresses, 'may only hold up to 2 values'));
  if (malformed.length > 0 || addresses[0] === 'None') return errors;
  const families = addresses.map(ipFamilyOf);
  if (families.length > 1 && new Set(families).size < 2)
    errors.push(fieldErrors.invalid(field, addresses, 'may specify no more than one IP for each IP family'));
  for (const [at, address] of addresses.entries()) {
    const family = ipFamilies[at];
    if (family === undefined || family === families[at]) continue;
    const text = `expected an ${family} value as indicated by \`ipFamilies[${at}]\``;
    errors.push(fieldErrors.invalid(`${field}[${at}]`, address, text));
  }
  return errors;
}

function malformedAddresses(addresses: readonly string[]): FieldError[] {
  if (addresses[0] === 'None') {
    const text = "'None' must be the first and only value";
    return addresses.length === 1 ? [] : [fieldErrors.invalid('spec.clusterIPs', addresses, text)];
  }
  return addresses.flatMap((address, at) =>
    isIP(address) === 0 ? [fieldErrors.invalid(`spec.clusterIPs[${at}]`, address, ipText)] : [],
  );
}

/** Whether two states of a Service have the same addresses, families and policy. */
export function hasSameFamilies(spec: Spec, other: Spec): boolean {
  const view = ({ clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy }: Spec) => [
    clusterIP,
    clusterIPs,
    ipFamilies,
    ipFamilyPolicy,
  ];
  return deepEqual(view(spec), view(other));
}

/** A Service of type ExternalName is only a DNS name, so it has no addresses. */
export function externalNameAddressErrors(spec: Spec): FieldError[] {
  const fields = {
    clusterIPs: addressesIn(spec).length > 0,
    ipFamilies: (spec.ipFamilies ?? []).length > 0,
    ipFamilyPolicy: spec.ipFamilyPolicy !== undefined,
  };
  return Object.entries(fields).flatMap(([name, isSet]) =>
    isSet ? [fieldErrors.forbidden(`spec.${name}`, 'may not be set for ExternalName services')] : [],
  );
}

/**
 * Checks an update. The first address and the first family stay for the life of a Service. The second ones
 * can be added, and they are released by the policy SingleStack.
 */
export function serviceFamilyChanges(spec: Spec, before: Spec): FieldError[] {
  if (spec.type === 'ExternalName' || before.type === 'ExternalName') return [];
  const addresses = addressesIn(spec);
  const isHeadless = addresses[0] === 'None';
  const wasHeadless = addressesIn(before)[0] === 'None';
  if (isHeadless && wasHeadless) return [];
  const errors = listChanges('clusterIP', { now: addresses, before: addressesIn(before), spec });
  if (isHeadless || wasHeadless) return errors;
  const families = { now: spec.ipFamilies ?? [], before: before.ipFamilies ?? [], spec };
  return [...errors, ...listChanges('ipFamily', families)];
}

function listChanges(
  name: 'clusterIP' | 'ipFamily',
  lists: { readonly now: readonly string[]; readonly before: readonly string[]; readonly spec: Spec },
): FieldError[] {
  const { now, before, spec } = lists;
  const field = name === 'clusterIP' ? 'spec.clusterIPs' : 'spec.ipFamilies';
  if (before.length === 0) return [];
  if (now.length === 0) return [fieldErrors.invalid(`${field}[0]`, now, `primary ${name} can not be unset`)];
  const compared = now.length === before.length ? before : before.slice(0, 1);
  const errors = compared.flatMap((value, at) =>
    value === now[at] ? [] : [fieldErrors.invalid(`${field}[${at}]`, now, 'may not change once set')],
  );
  if (now.length < before.length && spec.ipFamilyPolicy !== 'SingleStack') {
    const text = `must be set to 'SingleStack' when releasing the secondary ${name}`;
    errors.push(fieldErrors.invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy, text));
  }
  return errors;
}
