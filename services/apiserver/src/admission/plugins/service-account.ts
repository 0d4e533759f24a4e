import {
  type LocalObjectReference,
  nameDetails,
  type Pod,
  type PodSpec,
  podKind,
  type ServiceAccount,
  serviceAccountKind,
  statusErrors,
} from '@kubelab/api';
import type { Timers } from '@kubelab/world';
import { Lookup } from '../../storage/lookup.js';
import type { AdmissionPlugin, PluginParts } from '../contract.js';
import { shownName } from '../shown-name.js';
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
 * Sets the pod's service account, which must exist, with its pull secrets (unless
 * the pod has its own) and a token.
 */
export function serviceAccount({ storage }: PluginParts): AdmissionPlugin {
  const lookup = new Lookup(storage);
  const find = async (timers: Timers, namespace: string, name: string) => {
    for (let attempt = 1; ; attempt += 1) {
      const found = await lookup.get<ServiceAccount>(serviceAccountKind, namespace, name);
      if (found !== undefined || name !== defaultAccount || attempt >= defaultAccountTries) return found;
      await timers.sleep(defaultAccountWaitMs);
    }
  };
  return {
    name: 'ServiceAccount',
    kinds: [podKind],
    operations: ['CREATE'],
    admit: async ({ scope, kind, object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as Pod;
      if (spec === undefined) return;
      const { namespace = '' } = metadata;
      const name = shownName(metadata);
      if (metadata.annotations?.[mirrorAnnotation] !== undefined) {
        if ((spec.serviceAccountName ?? '') !== '')
          throw statusErrors.forbidden(kind, name, 'a mirror pod may not reference service accounts');
        if (usesSecrets(spec))
          throw statusErrors.forbidden(kind, name, 'a mirror pod may not reference secrets');
        return;
      }
      if ((spec.serviceAccountName ?? '') === '') spec.serviceAccountName = defaultAccount;
      const wanted = spec.serviceAccountName ?? defaultAccount;
      spec.serviceAccount = wanted;
      const account = await find(scope.world.timers, namespace, wanted);
      if (account === undefined) {
        const faults = nameDetails('path', wanted).join(' ');
        const cause =
          faults === ''
            ? `serviceaccount "${wanted}" not found`
            : `invalid resource name "${wanted}": [${faults}]`;
        const why = `error looking up service account ${namespace}/${wanted}: ${cause}`;
        throw statusErrors.forbidden(kind, name, why);
      }
      if (account.metadata.annotations?.[enforceAnnotation] === 'true') {
        const why = unmountable(spec, account);
        if (why !== undefined) throw statusErrors.forbidden(kind, name, why);
      }
      if ((spec.imagePullSecrets ?? []).length === 0 && (account.imagePullSecrets ?? []).length > 0)
        spec.imagePullSecrets = account.imagePullSecrets?.map((secret) => ({ ...secret }));
      mountToken(spec, account, scope.world.random);
    },
  };
}

function usesSecrets({
  imagePullSecrets = [],
  volumes = [],
  containers = [],
  initContainers = [],
}: PodSpec): boolean {
  return (
    imagePullSecrets.length > 0 ||
    volumes.some(({ secret, projected }) => secret || projected?.sources?.some((source) => source.secret)) ||
    [...initContainers, ...containers].some(
      ({ env, envFrom }) =>
        env?.some(({ valueFrom }) => valueFrom?.secretKeyRef) || envFrom?.some(({ secretRef }) => secretRef),
    )
  );
}

/** Describes the first secret that the pod uses and the account does not list. */
function unmountable(spec: PodSpec, account: ServiceAccount): string | undefined {
  const names = new Set((account.secrets ?? []).map((secret) => secret.name));
  const pulls = new Set((account.imagePullSecrets ?? []).map((secret: LocalObjectReference) => secret.name));
  const wanted = `is not referenced by ServiceAccount ${account.metadata.name}`;
  for (const { name, secret } of spec.volumes ?? []) {
    const used = secret?.secretName ?? '';
    if (secret !== undefined && !names.has(used))
      return `volume with secret.secretName="${used}" is not allowed because service account ${account.metadata.name} does not reference that secret: volume ${name}`;
  }
  // The pod is not validated yet, so `containers` may be missing.
  const { containers = [], initContainers = [] } = spec;
  for (const container of [...initContainers, ...containers]) {
    for (const { name, valueFrom } of container.env ?? []) {
      const used = valueFrom?.secretKeyRef?.name;
      if (used !== undefined && !names.has(used))
        return `container ${container.name} with envVar ${name} referencing secret.secretName="${used}" is not allowed because service account ${account.metadata.name} does not reference that secret`;
    }
    for (const { secretRef } of container.envFrom ?? []) {
      const used = secretRef?.name;
      if (used !== undefined && !names.has(used))
        return `container ${container.name} with envFrom referencing secret.secretName="${used}" is not allowed because service account ${account.metadata.name} does not reference that secret`;
    }
  }
  const pull = (spec.imagePullSecrets ?? []).find(({ name }) => !pulls.has(name));
  return pull === undefined
    ? undefined
    : `imagePullSecret "${pull.name ?? ''}" is not allowed because it ${wanted}`;
}
