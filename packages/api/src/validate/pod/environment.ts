// Validates a container's `env` and `envFrom`, and references to the downward API.

import { hasFeature } from '../../features.js';
import type {
  Container,
  EnvVar,
  FileKeySelector,
  ObjectFieldSelector,
  ResourceFieldSelector,
} from '../../generated/types.js';
import type { FieldCursor } from '../cursor.js';
import {
  asPrefix,
  type Format,
  validateConfigKey,
  validateDnsLabel,
  validateDnsSubdomain,
  validateNoBacksteps,
  validateQualifiedName,
} from '../formats.js';
import type { Volumes } from './mounts.js';

const identityPaths = ['metadata.name', 'metadata.namespace', 'metadata.uid'];
/** The fields of a pod that its containers can read through the downward API. */
const downwardApiPaths = {
  variable: [
    ...identityPaths,
    'spec.nodeName',
    'spec.serviceAccountName',
    'status.hostIP',
    'status.hostIPs',
    'status.podIP',
    'status.podIPs',
  ],
  file: ['metadata.annotations', 'metadata.labels', ...identityPaths],
};
/**
 * All pod field paths that Kubernetes recognizes. A recognized path that is not allowed gets a different
 * error than an unknown path.
 */
const knownPaths = new Set([
  ...downwardApiPaths.variable,
  ...downwardApiPaths.file,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
]);
const readableResources = ['limits', 'requests'].flatMap((list) =>
  ['cpu', 'ephemeral-storage', 'memory'].map((name) => `${list}.${name}`),
);
const byteDivisors = ['1', '1k', '1M', '1G', '1T', '1P', '1E', '1Ki', '1Mi', '1Gi', '1Ti', '1Pi', '1Ei'];
const variableSources = [
  'fieldRef',
  'resourceFieldRef',
  'configMapKeyRef',
  'secretKeyRef',
  'fileKeyRef',
] as const;
const multipleSourcesText = 'may not have more than one field specified at a time';

const validateEnvVarName: Format = (name) =>
  /^[ -<>-~]+$/.test(name)
    ? []
    : ["a valid environment variable name must consist only of printable ASCII characters other than '='"];

export function checkEnvironment(container: FieldCursor<Container>): void {
  for (const variable of container.itemsAt('env')) {
    variable.requireField('name')?.checkFormat(validateEnvVarName);
    if (variable.fields.valueFrom !== undefined) checkVariableSource(variable);
  }
  for (const source of container.itemsAt('envFrom')) {
    source.ifSet('prefix')?.checkFormat(validateEnvVarName);
    const references = [source.ifSet('configMapRef'), source.ifSet('secretRef')].filter(
      (reference) => reference !== undefined,
    );
    for (const reference of references)
      reference.requireField('name')?.checkFormat(asPrefix(validateDnsSubdomain));
    if (references.length === 0)
      container.at('envFrom').invalid('must specify one of: `configMapRef` or `secretRef`', '');
    if (references.length > 1) container.at('envFrom').invalid(multipleSourcesText, '');
  }
}

function checkVariableSource(variable: FieldCursor<EnvVar>): void {
  const source = variable.at('valueFrom');
  source.ifSet('fieldRef')?.check((reference) => checkFieldReference(reference, 'variable'));
  source.ifSet('resourceFieldRef')?.check(checkResourceReference);
  for (const reference of [source.ifSet('configMapKeyRef'), source.ifSet('secretKeyRef')]) {
    reference?.at('name').checkFormat(validateDnsSubdomain);
    reference?.requireField('key')?.checkFormat(validateConfigKey);
  }
  source.ifSet('fileKeyRef')?.check(checkFileReference);
  const lastChoices = hasFeature(source, 'EnvFiles')
    ? ', `secretKeyRef` or `fileKeyRef`'
    : ' or `secretKeyRef`';
  const sourceCount = variableSources.filter((name) => source.fields[name] !== undefined).length;
  if (sourceCount === 0)
    source.invalid(
      `must specify one of: \`fieldRef\`, \`resourceFieldRef\`, \`configMapKeyRef\`${lastChoices}`,
      '',
    );
  else if (variable.fields.value) source.invalid('may not be specified when `value` is not empty', '');
  else if (sourceCount > 1) source.invalid(multipleSourcesText, '');
}

function checkFileReference(reference: FieldCursor<FileKeySelector>): void {
  reference.requireField('key')?.checkFormat(validateEnvVarName);
  reference.requireField('volumeName')?.checkFormat(validateDnsLabel);
  reference.requireField('path')?.checkFormat(validateNoBacksteps);
}

/** The file that a `fileKeyRef` names must be in an emptyDir volume (KEP-3721). */
export function checkEnvFileVolumes(container: FieldCursor<Container>, volumes: Volumes): void {
  for (const variable of container.itemsAt('env')) {
    const name = variable.ifSet('valueFrom')?.ifSet('fileKeyRef')?.at('volumeName');
    if (name === undefined) continue;
    const volume = volumes.get(name.text);
    if (volume === undefined) name.notFound();
    else if (volume.emptyDir === undefined) name.invalid('referenced volume must be of type emptyDir');
  }
}

export function checkFieldReference(
  reference: FieldCursor<ObjectFieldSelector>,
  exposedAs: keyof typeof downwardApiPaths,
): void {
  const path = reference.requireField('fieldPath');
  if (path === undefined) return;
  const { apiVersion = 'v1' } = reference.fields;
  const reportConversionError = (detail: string) => path.invalid(`error converting fieldPath: ${detail}`);
  const [, mapPath, key] = /^([^[]+)\['(.*)'\]$/s.exec(path.text) ?? [];
  // `spec.host` is a legacy alias of `spec.nodeName`.
  const name = path.text === 'spec.host' ? 'spec.nodeName' : path.text;
  if (apiVersion !== 'v1') reportConversionError(`unsupported pod version: ${apiVersion}`);
  else if (mapPath === 'metadata.labels') reference.withValue(key).checkFormat(validateQualifiedName);
  else if (mapPath === 'metadata.annotations')
    reference.withValue(key?.toLowerCase()).checkFormat(validateQualifiedName);
  else if (mapPath !== undefined) reportConversionError(`field label does not support subscript: ${name}`);
  else if (knownPaths.has(name)) path.withValue(name).checkEnum(downwardApiPaths[exposedAs]);
  else reportConversionError(`field label not supported: ${name}`);
}

export function checkResourceReference(reference: FieldCursor<ResourceFieldSelector>): void {
  const { resource = '', divisor = '0' } = reference.fields;
  const isHugePages = /^(limits|requests)\.hugepages-/.test(resource);
  if ((!isHugePages && !reference.requireField('resource')?.checkEnum(readableResources)) || divisor === '0')
    return;
  const name = isHugePages
    ? 'hugepages'
    : resource.replace(/^\w+\./, '').replace('ephemeral-', 'local ephemeral ');
  const allowedDivisors = name === 'cpu' ? ['1m', '1'] : byteDivisors;
  if (allowedDivisors.includes(divisor)) return;
  const divisorList = allowedDivisors.join(name === 'cpu' ? ' and ' : ', ');
  reference
    .at('divisor')
    .invalid(`only divisor's values ${divisorList} are supported with the ${name} resource`, resource);
}
