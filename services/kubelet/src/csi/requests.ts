import { type CSIDriverSpec, type Secret, type SecretReference, secretKind, timestamp } from '@kubelab/api';
import type { CsiVolumeId } from '@kubelab/api/csi-volumes';
import { type Client, isNotFound } from '@kubelab/client';
import { type AccessMode, accessModeOf, nodeCapability, type VolumeCapabilityInput } from '@kubelab/wire/csi';
import { ConfigError } from '../pod/sources/env.js';
import type { CsiRequest } from '../pod/volumes/csi-contract.js';
import type { Driver } from './drivers.js';
import { sha256 } from './paths.js';

/* Builds the fields of CSI requests from Pods, PersistentVolumes and CSIDriver objects. */

const keyPrefix = 'csi.storage.k8s.io';

/** The parts that a persistent volume and an inline volume have in common. */
export interface CsiSource extends CsiVolumeId {
  /** The volume's name in Events. */
  readonly displayName: string;
  readonly mode: 'Persistent' | 'Ephemeral';
  readonly fsType: string;
  readonly isReadOnly: boolean;
  readonly attributes: Readonly<Record<string, string>>;
  readonly publishSecret: SecretReference | undefined;
}

/** `binding` holds the PVC and its PersistentVolume. It is undefined for an inline volume. */
export function sourceOf({ pod, volume, binding }: CsiRequest): CsiSource {
  const { uid, namespace = 'default' } = pod.metadata;
  const persistentSource = binding?.volume.spec?.csi;
  const { driver = '', fsType = '', volumeAttributes = {} } = persistentSource ?? volume.csi ?? {};
  const inlineSecret = volume.csi?.nodePublishSecretRef;
  return {
    driver,
    volumeHandle: persistentSource?.volumeHandle ?? `csi-${sha256(`${uid}${volume.name}`)}`,
    displayName: binding?.volume.metadata.name ?? volume.name,
    mode: binding === undefined ? 'Ephemeral' : 'Persistent',
    fsType,
    isReadOnly: (volume.persistentVolumeClaim ?? volume.csi)?.readOnly === true,
    attributes: volumeAttributes,
    publishSecret: persistentSource?.nodePublishSecretRef ?? (inlineSecret && { ...inlineSecret, namespace }),
  };
}

export function capabilityOf(request: CsiRequest, { capabilities }: Driver): VolumeCapabilityInput {
  const { accessModes = [], mountOptions } = request.binding?.volume.spec ?? {};
  const [firstAccessMode] = accessModes;
  let mode: AccessMode = accessModeOf(accessModes.slice(0, 1));
  if (mode === 'SINGLE_NODE_WRITER' && capabilities.includes(nodeCapability.singleNodeMultiWriter))
    mode = firstAccessMode === 'ReadWriteOncePod' ? 'SINGLE_NODE_SINGLE_WRITER' : 'SINGLE_NODE_MULTI_WRITER';
  const fsGroup = request.pod.spec?.securityContext?.fsGroup;
  const volumeMountGroup = capabilities.includes(nodeCapability.volumeMountGroup)
    ? fsGroup?.toString()
    : undefined;
  return {
    accessMode: { mode },
    mount: { fsType: sourceOf(request).fsType, mountFlags: mountOptions, volumeMountGroup },
  };
}

/** Whether the kubelet must change the group of the volume's files to the pod's fsGroup. Pure. */
export function needsFsGroup(
  request: CsiRequest,
  driver: Driver,
  driverSpec: CSIDriverSpec | undefined,
): boolean {
  const { isReadOnly, fsType } = sourceOf(request);
  const policy = driverSpec?.fsGroupPolicy ?? 'ReadWriteOnceWithFSType';
  if (isReadOnly || policy === 'None' || driver.capabilities.includes(nodeCapability.volumeMountGroup))
    return false;
  const modes = request.binding?.volume.spec?.accessModes ?? ['ReadWriteOnce'];
  return policy === 'File' || (fsType !== '' && modes.some((mode) => mode.startsWith('ReadWriteOnce')));
}

/** Returns the context and the secrets for NodePublishVolume. */
export async function buildPublishParameters(
  client: Client,
  request: CsiRequest,
  driverSpec: CSIDriverSpec | undefined,
) {
  const { attributes, mode, publishSecret } = sourceOf(request);
  const { metadata, spec } = request.pod;
  const podInfo = {
    [`${keyPrefix}/pod.name`]: metadata.name,
    [`${keyPrefix}/pod.namespace`]: metadata.namespace ?? '',
    [`${keyPrefix}/pod.uid`]: metadata.uid ?? '',
    [`${keyPrefix}/serviceAccount.name`]: spec?.serviceAccountName ?? '',
    [`${keyPrefix}/ephemeral`]: String(mode === 'Ephemeral'),
  };
  const tokens = await requestTokens(request, driverSpec);
  const tokensInSecrets = driverSpec?.serviceAccountTokenInSecrets === true;
  return {
    volumeContext: {
      ...attributes,
      ...(driverSpec?.podInfoOnMount ? podInfo : {}),
      ...(tokensInSecrets ? {} : tokens),
    },
    secrets: { ...(await fetchSecretData(client, publishSecret)), ...(tokensInSecrets ? tokens : {}) },
  };
}

async function requestTokens(
  request: CsiRequest,
  driverSpec: CSIDriverSpec | undefined,
): Promise<Record<string, string>> {
  const tokens = new Map<string, object>();
  for (const tokenRequest of driverSpec?.tokenRequests ?? []) {
    const token = await request.requestToken(tokenRequest);
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    tokens.set(tokenRequest.audience, { token, expirationTimestamp: timestamp(exp * 1000) });
  }
  return tokens.size === 0
    ? {}
    : { [`${keyPrefix}/serviceAccount.tokens`]: JSON.stringify(Object.fromEntries(tokens)) };
}

/** Rejects with ConfigError if the Secret does not exist. */
export async function fetchSecretData(
  client: Client,
  reference: SecretReference | undefined,
): Promise<Record<string, string>> {
  if (reference === undefined) return {};
  const { namespace, name = '' } = reference;
  try {
    const { data = {} } = await client.for<Secret>(secretKind).get(namespace, name);
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
    );
  } catch (error) {
    if (!isNotFound(error)) throw error;
    throw new ConfigError(
      `kubernetes.io/csi: failed to find the secret ${name} in the namespace ${namespace}`,
    );
  }
}
