import type { FieldError } from '../contract.js';
import type { PodSpec, ResourceRequirements } from '../generated/types.js';
import { containerResources, isPodLevelResource } from '../shared/quota.js';
import { fieldErrors } from '../status-errors.js';
import { compareQuantities, parseQuantity } from '../values/quantity.js';
import { qualifiedNameErrors } from './common.js';
import { allErrors, errorsOfEach } from './error-lists.js';

const ofContainers = new Set(['cpu', 'memory', 'ephemeral-storage']);
const notNegative = 'must be greater than or equal to 0';
const whole = 1_000_000_000n;

function isHugePage(name: string): boolean {
  return name.startsWith('hugepages-');
}

/** Resources of device plugins, such as `example.com/gpu`. */
function isExtended(name: string): boolean {
  return name.includes('/') && !name.includes('kubernetes.io/') && !name.startsWith('requests.');
}

/** Checks the requests and limits of a container. */
export function resourceErrors(resources: ResourceRequirements | undefined, field: string): FieldError[] {
  const { limits = {}, requests = {} } = resources ?? {};
  const errors = allErrors(
    errorsOfEach(Object.entries(limits), ([name, value]) =>
      amountErrors(name, value, `${field}.limits[${name}]`),
    ),
    errorsOfEach(Object.entries(requests), ([name, value]) =>
      amountErrors(name, value, `${field}.requests[${name}]`),
    ),
  );
  for (const [name, value] of Object.entries(requests)) {
    const limit = limits[name];
    const fixed = isExtended(name) || isHugePage(name);
    if (limit === undefined) {
      if (fixed)
        errors.push(
          fieldErrors.required(`${field}.limits`, 'Limit must be set for non overcommitable resources'),
        );
    } else if (fixed && compareQuantities(value, limit) !== 0)
      errors.push(
        fieldErrors.invalid(`${field}.requests`, value, `must be equal to ${name} limit of ${limit}`),
      );
    else if (compareQuantities(value, limit) > 0)
      errors.push(
        fieldErrors.invalid(
          `${field}.requests`,
          value,
          `must be less than or equal to ${name} limit of ${limit}`,
        ),
      );
  }
  const named = [...Object.keys(limits), ...Object.keys(requests)];
  if (named.some(isHugePage) && !named.includes('cpu') && !named.includes('memory'))
    errors.push(fieldErrors.forbidden(field, 'HugePages require cpu or memory'));
  return errors;
}

/** Checks `spec.resources`, which must cover the containers, because quotas and the scheduler count it. */
export function podResourceErrors(spec: PodSpec, field: string): FieldError[] {
  if (spec.resources === undefined) return [];
  const { requests = {}, limits = {} } = spec.resources;
  const needed = containerResources(spec, 'requests');
  const unsupported = (list: string, name: string) => [
    fieldErrors.notSupported(`${field}.${list}[${name}]`, name, ['cpu', 'hugepages-', 'memory']),
  ];
  return allErrors(
    resourceErrors(spec.resources, field),
    errorsOfEach(Object.entries(requests), ([name, value]) => {
      if (!isPodLevelResource(name)) return unsupported('requests', name);
      if (compareQuantities(needed[name] ?? value, value) <= 0) return [];
      const text = `must be greater than or equal to aggregate container requests of ${needed[name]}`;
      return [fieldErrors.invalid(`${field}.requests[${name}]`, value, text)];
    }),
    errorsOfEach(spec.containers, ({ resources }, at) =>
      errorsOfEach(Object.entries(resources?.limits ?? {}), ([name, value]) => {
        if (!isPodLevelResource(name) || compareQuantities(value, limits[name] ?? value) <= 0) return [];
        const text = `must be less than or equal to pod limits of ${limits[name]}`;
        return [fieldErrors.invalid(`${field}.containers[${at}][${name}].limits`, value, text)];
      }),
    ),
    errorsOfEach(Object.keys(limits), (name) =>
      isPodLevelResource(name) ? [] : unsupported('limits', name),
    ),
  );
}

/** Checks the name of a resource that containers can have. */
export function containerResourceErrors(name: string, field: string): FieldError[] {
  const errors = qualifiedNameErrors(name, field);
  if (!name.includes('/') && !ofContainers.has(name) && !isHugePage(name))
    errors.push(
      ...(standard.has(name) ? [] : [fieldErrors.invalid(field, name, standardText)]),
      fieldErrors.invalid(field, name, 'must be a standard resource for containers'),
    );
  return errors;
}

function amountErrors(name: string, value: string, field: string): FieldError[] {
  const errors = containerResourceErrors(name, field);
  if (compareQuantities(value, '0') < 0) errors.push(fieldErrors.invalid(field, value, notNegative));
  if (isExtended(name) && (parseQuantity(value)?.nanos ?? 0n) % whole !== 0n)
    errors.push(fieldErrors.invalid(field, value, 'must be an integer'));
  return errors;
}

export const standardText = 'must be a standard resource type or fully qualified';

/** Resource names without a domain that containers, quotas or limit ranges can use. */
export const standard = new Set([
  ...ofContainers,
  'requests.cpu',
  'requests.memory',
  'requests.ephemeral-storage',
  'limits.cpu',
  'limits.memory',
  'limits.ephemeral-storage',
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'storage',
  'requests.storage',
  'services.nodeports',
  'services.loadbalancers',
]);
