import {
  apiError,
  type Container,
  nameFormatMessages,
  type Pod,
  type PodSpec,
  podKind,
  referencedObjects,
  type ServiceAccount,
  serviceAccountKind,
  statusErrors,
} from '@kubelab/api';
import type { Timers } from '@kubelab/world';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { nameForError } from '../name-for-error.js';
import { mountToken } from './token-volume.js';

const defaultAccount = 'default';
/**
 * Number of times to look for the default account, because a controller creates
 * it shortly after the namespace.
 */
const defaultAccountTries = 10;
const defaultAccountWaitMs = 100;
const mirrorAnnotation = 'kubernetes.io/config.mirror';
const enforceAnnotation = 'kubernetes.io/enforce-mountable-secrets';

/**
 * Admission plugin that defaults a pod's ServiceAccount, checks that it exists, and mounts its token. A pod
 * without imagePullSecrets gets those of the ServiceAccount.
 */
export function serviceAccount({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  const getAccount = async (timers: Timers, pod: Pod) => {
    const [namespace = '', name = ''] = [pod.metadata.namespace, pod.spec?.serviceAccountName];
    for (let attempt = 1; ; attempt += 1) {
      const found = await lookup.get<ServiceAccount>(serviceAccountKind, namespace, name);
      if (found !== undefined) return found;
      if (name !== defaultAccount || attempt >= defaultAccountTries) break;
      await timers.sleep(defaultAccountWaitMs);
    }
    const nameErrors = nameFormatMessages('path', name).join(' ');
    const cause =
      nameErrors === ''
        ? `serviceaccount "${name}" not found`
        : `invalid resource name "${name}": [${nameErrors}]`;
    throw forbiddenError(pod, `error looking up service account ${namespace}/${name}: ${cause}`);
  };
  const checkEphemeralContainers = async (timers: Timers, pod: Pod) => {
    if (!pod.spec?.serviceAccountName) return;
    const account = await getAccount(timers, pod);
    const [violation] = enforcesMountableSecrets(account)
      ? unlistedEnvSecrets('ephemeral container', pod.spec.ephemeralContainers, account)
      : [];
    // Kubernetes returns status 500 for this error.
    if (violation !== undefined) throw apiError('', violation);
  };
  return {
    name: 'ServiceAccount',
    kinds: [podKind],
    operations: ['CREATE', 'UPDATE'],
    admit: async ({ scope, operation, object }) => {
      const { metadata, spec } = object as Pod;
      if (operation !== 'CREATE' || spec === undefined) return;
      if (metadata.annotations?.[mirrorAnnotation] !== undefined) return checkMirrorPod(object, spec);
      spec.serviceAccountName ||= defaultAccount;
      spec.serviceAccount = spec.serviceAccountName;
      const account = await getAccount(scope.world.timers, object);
      const [violation] = enforcesMountableSecrets(account) ? unlistedSecrets(spec, account) : [];
      if (violation !== undefined) throw forbiddenError(object, violation);
      if ((spec.imagePullSecrets ?? []).length === 0 && (account.imagePullSecrets ?? []).length > 0)
        spec.imagePullSecrets = account.imagePullSecrets?.map((secret) => ({ ...secret }));
      mountToken(spec, account, scope.world.random);
    },
    validate: ({ scope, object, subresource }) =>
      subresource === 'ephemeralcontainers'
        ? checkEphemeralContainers(scope.world.timers, object)
        : undefined,
  };
}

const forbiddenError = ({ metadata }: Pod, why: string) =>
  statusErrors.forbidden(podKind, nameForError(metadata), why);

function checkMirrorPod(pod: Pod, { serviceAccountName, volumes = [] }: PodSpec): void {
  if (serviceAccountName) throw forbiddenError(pod, 'a mirror pod may not reference service accounts');
  if (referencedObjects(pod).some((reference) => reference.startsWith('secrets/')))
    throw forbiddenError(pod, 'a mirror pod may not reference secrets');
  if (volumes.some(({ projected }) => projected?.sources?.some((source) => source.serviceAccountToken)))
    throw forbiddenError(pod, 'a mirror pod may not use ServiceAccountToken volume projections');
}

function enforcesMountableSecrets({ metadata }: ServiceAccount): boolean {
  return ['true', 'True', 'TRUE', 't', 'T', '1'].includes(metadata.annotations?.[enforceAnnotation] ?? '');
}

const notAllowedText = ({ metadata }: ServiceAccount, secretType = 'secret') =>
  `is not allowed because service account ${metadata.name} does not reference that ${secretType}`;

/** Describes the secrets that the pod uses and the account does not list. */
function* unlistedSecrets(spec: PodSpec, account: ServiceAccount): Iterable<string> {
  const allowedSecrets = new Set(account.secrets?.map(({ name }) => name));
  for (const { secret } of spec.volumes ?? [])
    if (secret && !allowedSecrets.has(secret.secretName))
      yield `volume with secret.secretName="${secret.secretName ?? ''}" ${notAllowedText(account)}`;
  yield* unlistedEnvSecrets('init container', spec.initContainers, account);
  yield* unlistedEnvSecrets('container', spec.containers, account);
  const allowedPullSecrets = new Set(account.imagePullSecrets?.map(({ name }) => name));
  for (const [index, { name = '' }] of (spec.imagePullSecrets ?? []).entries())
    if (!allowedPullSecrets.has(name))
      yield `imagePullSecrets[${index}].name="${name}" ${notAllowedText(account, 'imagePullSecret')}`;
}

function* unlistedEnvSecrets(
  containerType: string,
  containers: readonly Container[] | undefined,
  account: ServiceAccount,
): Iterable<string> {
  const allowedSecrets = new Set(account.secrets?.map(({ name }) => name));
  for (const { name, env = [], envFrom = [] } of containers ?? []) {
    const secretRefs = [
      ...env.map((variable) => ({
        usage: `envVar ${variable.name}`,
        secret: variable.valueFrom?.secretKeyRef,
      })),
      ...envFrom.map(({ secretRef }) => ({ usage: 'envFrom', secret: secretRef })),
    ];
    for (const { usage, secret } of secretRefs)
      if (secret && !allowedSecrets.has(secret.name))
        yield `${containerType} ${name} with ${usage} referencing secret.secretName="${secret.name ?? ''}" ${notAllowedText(account)}`;
  }
}
