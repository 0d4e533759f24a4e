import {
  type CertificateSigningRequest,
  findKind,
  isObject,
  type KindInfo,
  type KubeObject,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, keyOf } from '@kubelab/client';
import { type CertificateKeyPair, parseCsr, type RequestedCertificate, signCsr } from '@kubelab/pki';
import { readPemFile, type World } from '@kubelab/world';
import { isTrue, withCondition } from '../../common/conditions.js';
import type { Controller, ControllerContext } from '../../controller.js';
import { certificateRequestKind, podCertificateKind } from '../../kinds.js';

type Csr = CertificateSigningRequest;

const clientSigner = 'kubernetes.io/kube-apiserver-client';
const kubeletClientSigner = 'kubernetes.io/kube-apiserver-client-kubelet';
const servingSigner = 'kubernetes.io/kubelet-serving';
const hourMs = 3_600_000;
/** A refused review is repeated at this interval, because the requester may be given the permission later. */
const reviewRetryMs = 30_000;
/** The maximum and default lifetime of certificates is one year, the minimum ten minutes. */
const durationMaxMs = 365 * 24 * hourMs;
const durationMinMs = 600_000;

/** Approved, denied and failed requests are kept for an hour, pending ones for a day (csrcleaner). */
const retentionMs = { approved: hourMs, denied: hourMs, failed: hourMs, pending: 24 * hourMs };

/** Reads the CA's files. Returns undefined if none are configured. Throws if they cannot be read. */
export async function readSigner(
  world: World,
  { certFile, keyFile }: { readonly certFile: string; readonly keyFile: string },
): Promise<CertificateKeyPair | undefined> {
  if (certFile === '' && keyFile === '') return undefined;
  const readPem = (path: string) => readPemFile(world.disk, path);
  return { certPem: await readPem(certFile), keyPem: await readPem(keyFile) };
}

function pemOf(request: Csr): string {
  return Buffer.from(request.spec?.request ?? '', 'base64').toString();
}

const isDecided = ({ status }: Csr): boolean =>
  isTrue(status?.conditions, 'Approved') ||
  isTrue(status?.conditions, 'Denied') ||
  isTrue(status?.conditions, 'Failed');

/**
 * Returns why a signer rejects a request (Kubernetes' reference "Certificate Signing Requests"),
 * or undefined if it accepts it.
 */
export function findRejectionReason(
  signerName: string,
  parsedRequest: RequestedCertificate,
  usages: readonly string[],
): string | undefined {
  if (signerName !== clientSigner)
    return findNodeRejectionReason(signerName === servingSigner, parsedRequest, usages);
  const invalidUsage = usages.find(
    (usage) => !['digital signature', 'key encipherment', 'client auth'].includes(usage),
  );
  if (invalidUsage !== undefined) return `invalid usage for client certificate: ${invalidUsage}`;
  return usages.includes('client auth')
    ? undefined
    : 'missing required usage for client certificate: client auth';
}

function findNodeRejectionReason(
  isServer: boolean,
  parsedRequest: RequestedCertificate,
  usages: readonly string[],
): string | undefined {
  const { commonName, organizations, dnsNames, ipAddresses, otherNames } = parsedRequest;
  if (organizations.length !== 1 || organizations[0] !== 'system:nodes')
    return 'subject organization is not system:nodes';
  if (isServer && dnsNames.length + ipAddresses.length === 0) return 'DNS or IP subjectAltName is required';
  if (!isServer && dnsNames.length > 0) return 'DNS subjectAltNames are not allowed';
  if (!isServer && ipAddresses.length > 0) return 'IP subjectAltNames are not allowed';
  if (otherNames.length > 0)
    return `${otherNames.some((name) => name.includes('@')) ? 'Email' : 'URI'} subjectAltNames are not allowed`;
  if (!commonName.startsWith('system:node:')) return 'subject common name does not begin with system:node:';
  const allowedUsages = [
    'digital signature',
    'key encipherment',
    isServer ? 'server auth' : 'client auth',
  ].sort();
  // `key encipherment` is optional, because only RSA keys need it. So add it before the comparison.
  const requestedUsages = [...new Set([...usages, 'key encipherment'])].sort();
  return requestedUsages.join() === allowedUsages.join()
    ? undefined
    : `usages did not match [${allowedUsages.join(' ')}]`;
}

/** Approves the client certificates of kubelets if the requesting user is authorized (csrapproving). */
export const certificateApprover: Controller = {
  name: 'csrapproving',
  workers: 1,
  start: (context, queue) => {
    const requests = context.informer<Csr>(certificateRequestKind);
    requests.addHandlers({
      changed: (request, _old, trace) => !isDecided(request) && queue.add(keyOf(request), trace),
    });
    return async (key, callContext) => {
      const request = requests.get(key);
      if (
        request?.spec === undefined ||
        isDecided(request) ||
        request.spec.signerName !== kubeletClientSigner
      )
        return undefined;
      const parsedRequest = await parseCsr(pemOf(request));
      if (
        parsedRequest === undefined ||
        findRejectionReason(kubeletClientSigner, parsedRequest, request.spec.usages ?? []) !== undefined
      )
        return undefined;
      const isSelfRequest = request.spec.username === parsedRequest.commonName;
      const subresources = [...(isSelfRequest ? ['selfnodeclient'] : []), 'nodeclient'];
      for (const subresource of subresources) {
        if (!(await isRequesterAuthorized(context, request, subresource, callContext))) continue;
        const certificateType = subresource === 'selfnodeclient' ? 'self kubelet client' : 'kubelet client';
        const message = `Auto approving ${certificateType} certificate after SubjectAccessReview.`;
        const condition = { type: 'Approved', status: 'True', reason: 'AutoApproved', message };
        const conditions = withCondition(request.status?.conditions, condition, context.world.clock.nowMs());
        const body = { ...request, status: { ...request.status, conditions } };
        await ignoringNotFound(
          context.client.for<Csr>(certificateRequestKind).put({ name: key }, 'approval', body, callContext),
        );
        return undefined;
      }
      return { requeueAfterMs: reviewRetryMs };
    };
  },
};

const reviewKind: KindInfo | undefined = findKind({
  group: 'authorization.k8s.io',
  version: 'v1',
  kind: 'SubjectAccessReview',
});

async function isRequesterAuthorized(
  context: ControllerContext,
  { spec }: Csr,
  subresource: string,
  callContext: CallContext,
): Promise<boolean> {
  if (reviewKind === undefined) throw new Error('the table of kinds has no SubjectAccessReview');
  const resourceAttributes = {
    group: 'certificates.k8s.io',
    resource: 'certificatesigningrequests',
    verb: 'create',
    version: '*',
    subresource,
  };
  const review: KubeObject = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: { name: '' },
    spec: {
      user: spec?.username,
      uid: spec?.uid,
      groups: spec?.groups,
      extra: spec?.extra,
      resourceAttributes,
    },
  };
  const response = await context.client.for<KubeObject>(reviewKind).create(review, callContext);
  return isObject(response.status) && response.status.allowed === true;
}

/** Signs approved requests with the cluster's CA (csrsigning). */
export const certificateSigner: Controller = {
  name: 'csrsigning',
  workers: 1,
  start: (context, queue) => {
    const requests = context.informer<Csr>(certificateRequestKind);
    const needsSigning = ({ spec, status }: Csr) =>
      [clientSigner, kubeletClientSigner, servingSigner].includes(spec?.signerName ?? '') &&
      isTrue(status?.conditions, 'Approved') &&
      !isTrue(status?.conditions, 'Denied') &&
      !isTrue(status?.conditions, 'Failed') &&
      (status?.certificate ?? '') === '';
    requests.addHandlers({
      changed: (request, _old, trace) => needsSigning(request) && queue.add(keyOf(request), trace),
    });
    return async (key, callContext) => {
      const request = requests.get(key);
      const { signer } = context.options;
      if (request?.spec === undefined || signer === undefined || !needsSigning(request)) return undefined;
      const { usages = [], signerName, expirationSeconds } = request.spec;
      const { world } = context;
      const nowMs = world.clock.nowMs();
      const parsedRequest = await parseCsr(pemOf(request));
      const rejection =
        parsedRequest === undefined
          ? 'the request cannot be read'
          : findRejectionReason(signerName, parsedRequest, usages);
      const client = context.client.for<Csr>(certificateRequestKind);
      if (rejection !== undefined) {
        const condition = {
          type: 'Failed',
          status: 'True',
          reason: 'SignerValidationFailure',
          message: rejection,
        };
        const conditions = withCondition(request.status?.conditions, condition, nowMs);
        await ignoringNotFound(
          client.updateStatus({ ...request, status: { ...request.status, conditions } }, callContext),
        );
        return undefined;
      }
      const requestedDurationMs = expirationSeconds === undefined ? durationMaxMs : expirationSeconds * 1000;
      const durationMs = Math.min(durationMaxMs, Math.max(durationMinMs, requestedDurationMs));
      const options = { usages, nowMs, durationMs, serialNumber: world.random.bytes(16) };
      const pem = await signCsr(signer, pemOf(request), options);
      const certificate = Buffer.from(pem).toString('base64');
      await ignoringNotFound(
        client.updateStatus({ ...request, status: { ...request.status, certificate } }, callContext),
      );
      return undefined;
    };
  },
};

/** Deletes old requests (csrcleaner). */
export const certificateCleaner = createCleaner('csrcleaner', certificateRequestKind, csrExpiresAtMs);

/**
 * Deletes PodCertificateRequests after 15 minutes. A kubelet creates a new request if its request is deleted
 * before a signer has responded.
 */
export const podCertificateCleaner: Controller = {
  ...createCleaner(
    'podcertificaterequest-cleaner',
    podCertificateKind,
    ({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') + hourMs / 4,
  ),
  feature: 'PodCertificateRequest',
};

function createCleaner<T extends KubeObject>(
  name: string,
  kind: KindInfo,
  expiryMsOf: (request: T) => number,
): Controller {
  return {
    name,
    workers: 1,
    start: (context, queue) => {
      const requests = context.informer<T>(kind);
      requests.addHandlers({ changed: (request) => queue.add(keyOf(request)) });
      return async (key, callContext) => {
        const request = requests.get(key);
        if (request === undefined) return undefined;
        const remainingMs = expiryMsOf(request) - context.world.clock.nowMs();
        if (remainingMs > 0) return { requeueAfterMs: remainingMs };
        await ignoringNotFound(context.client.for(kind).deleteIfUnchanged(request, {}, callContext));
        return undefined;
      };
    },
  };
}

/**
 * Returns when a request is deleted: an hour after its decision, or a day after its creation if it is still
 * pending.
 */
export function csrExpiresAtMs({ metadata, status }: Csr): number {
  const createdAtMs = Date.parse(metadata.creationTimestamp ?? '');
  const decisions = (status?.conditions ?? []).filter(({ type }) => /^(Approved|Denied|Failed)$/.test(type));
  const expiryTimesMs = decisions.map(({ type, lastUpdateTime }) => {
    const decidedAtMs = Date.parse(lastUpdateTime ?? metadata.creationTimestamp ?? '');
    return (
      decidedAtMs +
      (type === 'Denied' ? retentionMs.denied : type === 'Failed' ? retentionMs.failed : retentionMs.approved)
    );
  });
  // A request that is approved but not signed yet is kept as long as a pending one.
  const awaitsSigning =
    isTrue(status?.conditions, 'Approved') &&
    (status?.certificate ?? '') === '' &&
    expiryTimesMs.length === 1;
  return expiryTimesMs.length === 0 || awaitsSigning
    ? createdAtMs + retentionMs.pending
    : Math.min(...expiryTimesMs);
}
