import type { Pod } from '@kubelab/api';
import { type ClaimChain, claimChainsOf, describeClaimAttachment } from '@kubelab/api/pod-claims';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, requestJson } from '../../api.js';
import { poll } from '../clock.js';
import { objectLink } from '../links.js';

const pollMs = 2_000;
const claimKind = { group: '', resource: 'persistentvolumeclaims' };
const volumeKind = { group: '', resource: 'persistentvolumes' };
const attachmentKind = { group: 'storage.k8s.io', resource: 'volumeattachments' };

/**
 * Lists a pod's PVCs with their state. Each `ClaimChain` is a PVC with its PersistentVolume and
 * VolumeAttachments.
 */
export function PodVolumes({ pod }: { readonly pod: Pod }) {
  const { namespace = '', uid } = pod.metadata;
  const [{ chains, errorMessage }, setState] = useState<{ chains: ClaimChain[]; errorMessage: string }>({
    chains: [],
    errorMessage: '',
  });
  useEffect(() => {
    const abortController = new AbortController();
    const listItems = async <T,>(path: string) =>
      (await requestJson<{ items: T[] }>(path, { signal: abortController.signal })).items;
    const refresh = async () => {
      try {
        const chains = claimChainsOf(pod, {
          claims: await listItems(`/api/v1/namespaces/${namespace}/persistentvolumeclaims`),
          volumes: await listItems('/api/v1/persistentvolumes'),
          attachments: await listItems('/apis/storage.k8s.io/v1/volumeattachments'),
        });
        setState({ chains, errorMessage: '' });
      } catch (error) {
        if (abortController.signal.aborted) return;
        if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
        setState({ chains: [], errorMessage: `The volumes could not be loaded: ${error.message}` });
      }
    };
    const stopPolling = poll(refresh, pollMs);
    return () => {
      abortController.abort();
      stopPolling();
    };
  }, [uid]);
  return (
    <section>
      <h3>Volumes</h3>
      {errorMessage === '' ? null : <p class="muted">{errorMessage}</p>}
      <ul class="pod-findings" aria-label="Volumes">
        {chains.map((chain) => (
          <Claim key={chain.name} chain={chain} namespace={namespace} node={pod.spec?.nodeName ?? ''} />
        ))}
      </ul>
    </section>
  );
}

function Claim(props: { readonly chain: ClaimChain; readonly namespace: string; readonly node: string }) {
  const { name, volume, attachments } = props.chain;
  // A claim is shown as a warning while the pod has to wait for it.
  const { text, isAwaited } = describeClaimAttachment(props.chain, props.node);
  return (
    <li class={isAwaited ? 'pod-finding-warn' : 'pod-finding-good'}>
      <strong>{name}</strong> {text}
      <br />
      <a href={objectLink(claimKind, props.namespace, name)}>Claim</a>
      {volume === undefined ? null : (
        <>
          {' · '}
          <a href={objectLink(volumeKind, '', volume.metadata.name)}>Volume</a>
        </>
      )}
      {attachments.map(({ metadata, spec }) => (
        <span key={metadata.name}>
          {' · '}
          <a href={objectLink(attachmentKind, '', metadata.name)}>Attachment to {spec.nodeName}</a>
        </span>
      ))}
    </li>
  );
}
