import {
  ApiError,
  type Event,
  eventKind,
  knownKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type VolumeAttachment,
} from '@kubelab/api';
import { volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import { claimChainsOf, claimNamesOf, describeClaimAttachment } from '@kubelab/api/pod-claims';
import { type Client, isNotFound, splitKey } from '@kubelab/client';
import { printable } from '@kubelab/telemetry';
import { columns, UsageError } from '@kubelab/terminal';

const volumeEventReasons = ['FailedAttachVolume', 'FailedMount', 'ProvisioningFailed'];

/**
 * Formats a table of a pod's PVCs and their latest warning Events, for `kubelab why`. `podKey` is the pod's
 * NAMESPACE/NAME. Returns no lines if the pod has no PVCs.
 */
export async function explainVolumes(client: Client, podKey: string): Promise<string[]> {
  return describeVolumes(client, podKey).catch((error: unknown) => {
    if (!(error instanceof ApiError || error instanceof UsageError)) throw error;
    return isNotFound(error) ? [] : [`its volumes cannot be read: ${error.message}`];
  });
}

async function describeVolumes(client: Client, podKey: string): Promise<string[]> {
  const { namespace, name } = splitKey(podKey);
  const pod = await client.for<Pod>(podKind).get(namespace, name);
  if (claimNamesOf(pod).length === 0) return [];
  const [claims, volumes, attachments, events] = await Promise.all([
    client.for<PersistentVolumeClaim>(knownKind('', 'v1', 'PersistentVolumeClaim')).list({ namespace }),
    client.for<PersistentVolume>(knownKind('', 'v1', 'PersistentVolume')).list(),
    client.for<VolumeAttachment>(volumeAttachmentKind).list(),
    client.for<Event>(eventKind).list({ namespace, fieldSelector: 'type=Warning' }),
  ]);
  // Each chain links one of the pod's PVCs to its PersistentVolume and attachments.
  const chains = claimChainsOf(pod, {
    claims: claims.items,
    volumes: volumes.items,
    attachments: attachments.items,
  });
  const rows = chains.map((chain) => [
    chain.name,
    chain.claim?.spec?.storageClassName || '-',
    describeClaimAttachment(chain, pod.spec?.nodeName ?? '').text,
  ]);
  const unboundClaims = chains.flatMap(({ claim, volume }) =>
    claim !== undefined && volume === undefined ? [claim] : [],
  );
  const pendingObjects = pod.status?.phase === 'Pending' ? [pod, ...unboundClaims] : [];
  const warningLines = pendingObjects.flatMap(({ metadata }) =>
    events.items
      .filter(
        ({ involvedObject, reason = '' }) =>
          involvedObject.uid === metadata.uid && volumeEventReasons.includes(reason),
      )
      .sort((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .slice(-1)
      .map(({ reason, message }) => `${reason}: ${message}`),
  );
  return [...columns([['CLAIM', 'CLASS', 'VOLUME'], ...rows]), ...warningLines.map(printable)];
}
