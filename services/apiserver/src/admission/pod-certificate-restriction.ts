import { type PodCertificateRequest, serviceAccountKind, statusErrors } from '@kubelab/api';
import { nodeNameOf } from '../auth/node-authorizer.js';
import type { Attributes, PluginDependencies } from './contract.js';

/**
 * Signers trust the identities in a PodCertificateRequest. So a kubelet may name only itself, one of its
 * pods, that pod's service account, and a signer that the pod requests.
 */
export async function assertCertificateForOwnPod(
  { authorizer, storage }: PluginDependencies,
  { scope: { user }, kind, object }: Attributes,
): Promise<void> {
  const nodeName = nodeNameOf(user);
  if (nodeName === undefined) return;
  const { spec } = object as PodCertificateRequest;
  const { name, namespace = '' } = object.metadata;
  const forbiddenError = (why: string) => statusErrors.forbidden(kind, name, `node "${nodeName}" ${why}`);
  if (spec.nodeName !== nodeName || spec.nodeUID !== authorizer.graph.getNode(nodeName)?.metadata.uid)
    throw forbiddenError('can only request pod certificates with its own name and UID');
  const pod = authorizer.graph.getPod(namespace, spec.podName);
  if (pod?.spec?.nodeName !== nodeName || pod.metadata.uid !== spec.podUID)
    throw forbiddenError(`has no pod "${namespace}/${spec.podName}" with the UID ${spec.podUID}`);
  // This also excludes mirror pods, which have no service account.
  const account = await storage.get(serviceAccountKind, namespace, spec.serviceAccountName);
  if (
    pod.spec.serviceAccountName !== spec.serviceAccountName ||
    account?.metadata.uid !== spec.serviceAccountUID
  )
    throw forbiddenError('can only request a certificate with the service account of the pod');
  const sources = (pod.spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  if (sources.some(({ podCertificate }) => podCertificate?.signerName === spec.signerName)) return;
  const permission = { verb: 'request-podcertificate-signer', group: kind.group, resource: spec.signerName };
  if (!authorizer.allows(user, { ...permission, subresource: '', namespace, name: spec.serviceAccountName }))
    throw forbiddenError(`cannot use the signer "${spec.signerName}", which no volume of the pod names`);
}
