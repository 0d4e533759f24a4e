import type { FieldError } from '../contract.js';
import type { Lease, Node, RuntimeClass } from '../generated/types.js';
import { deepEqual, equalityText } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { parseCidr } from '../values/ip.js';
import { compareQuantities } from '../values/quantity.js';
import { labelErrors, nonNegative } from './common.js';
import { resourceErrors } from './resources.js';
import { taintErrors, tolerationErrors } from './taints.js';

export function nodeErrors(node: Node, old: Node | undefined): FieldError[] {
  const { taints } = node.spec ?? {};
  const { addresses = [], capacity = {}, allocatable = {} } = node.status ?? {};
  const seen = new Set<string>();
  const ranges = podRanges(node);
  // Earlier releases stored `podCIDR` without checking it.
  const newRanges = old !== undefined && deepEqual(ranges, podRanges(old)) ? [] : ranges;
  const amounts = (field: string, list: Readonly<Record<string, string>>) =>
    Object.entries(list)
      .filter(([, value]) => compareQuantities(value, '0') < 0)
      .map(([name, value]) =>
        fieldErrors.invalid(`${field}.${name}`, value, 'must be greater than or equal to 0'),
      );
  return [
    ...taintErrors(taints, 'spec.taints'),
    ...newRanges.flatMap((text, index) =>
      parseCidr(text) === undefined ? [fieldErrors.invalid(`spec.podCIDRs[${index}]`, text, cidrText)] : [],
    ),
    ...amounts('status.capacity', capacity),
    ...amounts('status.allocatable', allocatable),
    ...addresses.flatMap((address, index) => {
      const text = equalityText(address);
      if (seen.has(text)) return [fieldErrors.duplicate(`status.addresses[${index}]`, address)];
      seen.add(text);
      return [];
    }),
    ...(old === undefined ? [] : nodeUpdateErrors(node, old)),
  ];
}

const cidrText = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

/** Returns `podCIDRs`, or only `podCIDR` if both are set and contradict each other, as Kubernetes does. */
function podRanges({ spec = {} }: Node): readonly string[] {
  const { podCIDR = '', podCIDRs = [] } = spec;
  return podCIDR === '' || podCIDRs[0] === podCIDR ? podCIDRs : [podCIDR];
}

/** The pod CIDRs and the provider ID of a node cannot change after they were set. */
function nodeUpdateErrors(node: Node, old: Node): FieldError[] {
  const { providerID: oldProvider = '' } = old.spec ?? {};
  const { providerID: provider = '' } = node.spec ?? {};
  const oldRanges = podRanges(old);
  const changed = (field: string, name: string) =>
    fieldErrors.forbidden(field, `node updates may not change ${name} except from "" to valid`);
  return [
    ...(oldRanges.length > 0 && !deepEqual(podRanges(node), oldRanges)
      ? [changed('spec.podCIDRs', 'podCIDR')]
      : []),
    ...(oldProvider !== '' && provider !== oldProvider ? [changed('spec.providerID', 'providerID')] : []),
  ];
}

export function runtimeClassErrors({ overhead, scheduling }: RuntimeClass): FieldError[] {
  return [
    ...resourceErrors({ limits: overhead?.podFixed }, 'overhead'),
    ...labelErrors(scheduling?.nodeSelector, 'scheduling.nodeSelector'),
    // Kubernetes repeats the name in this path.
    ...tolerationErrors(scheduling?.tolerations, 'scheduling.tolerations.tolerations'),
  ];
}

export function leaseErrors(lease: Lease): FieldError[] {
  const { leaseDurationSeconds, leaseTransitions, preferredHolder = '', strategy = '' } = lease.spec ?? {};
  const errors: FieldError[] = [];
  if (leaseDurationSeconds !== undefined && leaseDurationSeconds <= 0) {
    errors.push(
      fieldErrors.invalid('spec.leaseDurationSeconds', leaseDurationSeconds, 'must be greater than 0'),
    );
  }
  errors.push(...nonNegative('spec.leaseTransitions', leaseTransitions));
  if (preferredHolder !== '' && strategy === '') {
    const detail = 'may only be specified if `strategy` is defined';
    errors.push(fieldErrors.forbidden('spec.preferredHolder', detail));
  }
  return errors;
}
