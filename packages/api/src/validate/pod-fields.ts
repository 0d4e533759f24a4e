import type { FieldError } from '../contract.js';
import type { Container, EphemeralContainer, PodSpec } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { isIP } from '../values/ip.js';
import { nameErrors, oneOf, optionalNameErrors, qualifiedNameErrors } from './common.js';
import { allErrors, errorsOfEach } from './error-lists.js';

const nameserversMax = 3;
const searchesMax = 32;
/** Labels of search domains may begin with `_` or contain it (KEP-4427). */
const searchWithUnderscores = /^(?=.{1,253}$)(_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\.|$))+$/;
export const ipText = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';

/** Checks fields of a pod's spec that concern neither containers nor scheduling. */
export function podFieldErrors(spec: PodSpec, field: string): FieldError[] {
  const errors: FieldError[] = allErrors(
    dnsErrors(spec, `${field}.dnsConfig`),
    optionalNameErrors('subdomain', `${field}.priorityClassName`, spec.priorityClassName),
    optionalNameErrors('subdomain', `${field}.runtimeClassName`, spec.runtimeClassName),
    oneOf(`${field}.preemptionPolicy`, spec.preemptionPolicy, ['Never', 'PreemptLowerPriority']),
  );
  for (const [at, { ip = '', hostnames = [] }] of (spec.hostAliases ?? []).entries()) {
    const here = `${field}.hostAliases[${at}]`;
    if (isIP(ip) === 0) errors.push(fieldErrors.invalid(`${here}.ip`, ip, ipText));
    for (const [index, name] of hostnames.entries())
      errors.push(...nameErrors('subdomain', `${here}.hostnames[${index}]`, name));
  }
  for (const [at, { conditionType = '' }] of (spec.readinessGates ?? []).entries())
    errors.push(...qualifiedNameErrors(conditionType, `${field}.readinessGates[${at}].conditionType`));
  const gates = spec.schedulingGates ?? [];
  const gateNames = new Set<string>();
  for (const [at, { name = '' }] of gates.entries()) {
    errors.push(...qualifiedNameErrors(name, `${field}.schedulingGates[${at}]`));
    if (gateNames.has(name)) errors.push(fieldErrors.duplicate(`${field}.schedulingGates[${at}]`, name));
    gateNames.add(name);
  }
  if (gates.length > 0 && (spec.nodeName ?? '') !== '')
    errors.push(
      fieldErrors.forbidden(`${field}.nodeName`, 'cannot be set until all schedulingGates have been cleared'),
    );
  if (spec.os !== undefined && (spec.os.name ?? '') === '')
    errors.push(fieldErrors.required(`${field}.os.name`, 'cannot be empty'));
  else errors.push(...oneOf(`${field}.os.name`, spec.os?.name, ['linux', 'windows']));
  return allErrors(errors, hostPortErrors(spec, field), ephemeralErrors(spec, field));
}

function dnsErrors({ dnsPolicy, dnsConfig }: PodSpec, field: string): FieldError[] {
  const none = dnsPolicy === 'None';
  if (dnsConfig === undefined)
    return none ? [fieldErrors.required(field, 'must provide `dnsConfig` when `dnsPolicy` is None')] : [];
  const { nameservers = [], searches = [], options = [] } = dnsConfig;
  const errors: FieldError[] = [];
  if (none && nameservers.length === 0)
    errors.push(
      fieldErrors.required(
        `${field}.nameservers`,
        'must provide at least one DNS nameserver when `dnsPolicy` is None',
      ),
    );
  if (nameservers.length > nameserversMax)
    errors.push(
      fieldErrors.invalid(
        `${field}.nameservers`,
        nameservers,
        `must not have more than ${nameserversMax} nameservers`,
      ),
    );
  for (const [at, server] of nameservers.entries())
    if (isIP(server) === 0) errors.push(fieldErrors.invalid(`${field}.nameservers[${at}]`, server, ipText));
  if (searches.length > searchesMax)
    errors.push(
      fieldErrors.invalid(
        `${field}.searches`,
        searches,
        `must not have more than ${searchesMax} search paths`,
      ),
    );
  for (const [at, search] of searches.entries())
    if (search !== '.' && !searchWithUnderscores.test(search))
      errors.push(...nameErrors('subdomain', `${field}.searches[${at}]`, search.replace(/\.$/, '')));
  for (const [at, { name = '' }] of options.entries())
    if (name === '') errors.push(fieldErrors.required(`${field}.options[${at}]`, 'must not be empty'));
  return errors;
}

/** Only one container can use a port of the node. With hostNetwork, both port numbers must be equal. */
function hostPortErrors({ containers = [], hostNetwork }: PodSpec, field: string): FieldError[] {
  const seen = new Set<string>();
  return errorsOfEach(containers, ({ ports = [] }, at) =>
    errorsOfEach(ports, ({ containerPort, hostPort = 0, hostIP = '', protocol = '' }, index) => {
      const here = `${field}.containers[${at}].ports[${index}]`;
      const errors: FieldError[] = [];
      if (hostIP !== '' && isIP(hostIP) === 0)
        errors.push(fieldErrors.invalid(`${here}.hostIP`, hostIP, ipText));
      if (hostNetwork === true && hostPort !== 0 && hostPort !== containerPort)
        errors.push(
          fieldErrors.invalid(
            `${here}.hostPort`,
            hostPort,
            'must match `containerPort` when `hostNetwork` is true',
          ),
        );
      const key = `${protocol}/${hostIP}/${hostPort}`;
      if (hostPort !== 0 && seen.has(key)) errors.push(fieldErrors.duplicate(`${here}.hostPort`, key));
      seen.add(key);
      return errors;
    }),
  );
}

/** Fields that ephemeral containers cannot have (KEP-277). */
const notEphemeral = [
  'ports',
  'lifecycle',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'resources',
  'resizePolicy',
] as const;

function ephemeralErrors(spec: PodSpec, field: string): FieldError[] {
  const { ephemeralContainers = [], containers = [], initContainers = [] } = spec;
  if (ephemeralContainers.length === 0) return [];
  const names = new Set([...containers, ...initContainers].map(({ name }: Container) => name));
  const targets = new Set(containers.map(({ name }) => name));
  return errorsOfEach(ephemeralContainers, (container: EphemeralContainer, at) => {
    const here = `${field}.ephemeralContainers[${at}]`;
    const { name = '', image = '', targetContainerName = '' } = container;
    const errors = nameErrors('label', `${here}.name`, name);
    if (name !== '' && names.has(name)) errors.push(fieldErrors.duplicate(`${here}.name`, name));
    names.add(name);
    if (image === '') errors.push(fieldErrors.required(`${here}.image`));
    if (targetContainerName !== '' && !targets.has(targetContainerName))
      errors.push(fieldErrors.notFound(`${here}.targetContainerName`, targetContainerName));
    for (const key of notEphemeral) {
      const value = container[key];
      const empty = value === undefined || Object.keys(value).length === 0;
      if (!empty)
        errors.push(fieldErrors.forbidden(`${here}.${key}`, 'cannot be set for an Ephemeral Container'));
    }
    for (const [index, mount] of (container.volumeMounts ?? []).entries())
      if ((mount.subPath ?? '') !== '')
        errors.push(
          fieldErrors.forbidden(
            `${here}.volumeMounts[${index}].subPath`,
            'cannot be set for an Ephemeral Container',
          ),
        );
    return errors;
  });
}
