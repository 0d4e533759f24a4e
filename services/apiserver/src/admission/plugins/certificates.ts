import { type CertificateSigningRequest, deepEqual, type KubeObject, statusErrors } from '@kubelab/api';
import { mastersGroup } from '../../auth/authorize.js';
import type { AdmissionPlugin, Attributes, PluginDependencies } from '../contract.js';
import { certificateKind, podCertificateKind, trustBundleKind } from '../kinds.js';

const apiServerSigner = 'kubernetes.io/kube-apiserver-client';

function signerOf(object: KubeObject): string {
  return (object as CertificateSigningRequest).spec?.signerName ?? '';
}

/** Whether the user has the verb for this signer, or for all signers of its domain. */
function isAuthorizedForSigner(
  { authorizer }: PluginDependencies,
  { scope, object }: Attributes,
  verb: string,
): boolean {
  const signer = signerOf(object);
  const [domain = ''] = signer.split('/');
  const isAllowedFor = (name: string) =>
    authorizer.allows(scope.user, {
      verb,
      group: 'certificates.k8s.io',
      resource: 'signers',
      subresource: '',
      namespace: '',
      name,
    });
  return isAllowedFor(signer) || isAllowedFor(`${domain}/*`);
}

function forbiddenError({ kind, object }: Attributes, verb: string): Error {
  const why = `user not permitted to ${verb} requests with signerName "${signerOf(object)}"`;
  return statusErrors.forbidden(kind, object.metadata.name, why);
}

/** To approve a CertificateSigningRequest, a user needs the verb `approve` for its signer. */
export function certificateApproval(dependencies: PluginDependencies): AdmissionPlugin {
  return {
    name: 'CertificateApproval',
    kinds: [certificateKind],
    operations: ['UPDATE'],
    validate: (attributes) => {
      if (attributes.subresource !== 'approval') return;
      if (!isAuthorizedForSigner(dependencies, attributes, 'approve'))
        throw forbiddenError(attributes, 'approve');
    },
  };
}

/** To issue a certificate or change conditions, a user needs the verb `sign` for the signer. */
export function certificateSigning(dependencies: PluginDependencies): AdmissionPlugin {
  return {
    name: 'CertificateSigning',
    kinds: [certificateKind, podCertificateKind],
    operations: ['UPDATE'],
    validate: (attributes) => {
      const { subresource, object, old } = attributes;
      if (subresource !== 'status') return;
      const isUnchanged = deepEqual(object.status ?? {}, old?.status ?? {});
      if (!isUnchanged && !isAuthorizedForSigner(dependencies, attributes, 'sign'))
        throw forbiddenError(attributes, 'sign');
    },
  };
}

/** To write a signer's trust bundle, a user needs the verb `attest` for the signer. */
export function clusterTrustBundleAttest(dependencies: PluginDependencies): AdmissionPlugin {
  // Pods select bundles by their labels, so a label change needs permission, like a spec change. Other
  // updates, such as those by the garbage collector, do not.
  const contentOf = ({ spec, metadata }: KubeObject) => [spec, metadata.labels];
  return {
    name: 'ClusterTrustBundleAttest',
    kinds: [trustBundleKind],
    operations: ['CREATE', 'UPDATE'],
    validate: (attributes) => {
      const { kind, object, old } = attributes;
      const isUnchanged = old !== undefined && deepEqual(contentOf(object), contentOf(old));
      if (signerOf(object) === '' || isUnchanged || isAuthorizedForSigner(dependencies, attributes, 'attest'))
        return;
      const why = `user not permitted to attest for signerName "${signerOf(object)}"`;
      throw statusErrors.forbidden(kind, object.metadata.name, why);
    },
  };
}

/**
 * Groups with permissions that do not depend on RBAC: `system:masters` in the API, and the `kubelab:` groups
 * in etcd and kubelab's other components.
 */
const isReservedGroup = (group: string) => group === mastersGroup || group.startsWith('kubelab:');

/**
 * User names of kubelab components that effectively have admin privileges. `dashboard-0` can impersonate
 * every user. Without --proxy-client-cert-file, extension servers trust the identity headers of
 * `apiserver-N`. As in Kubernetes, names such as `system:kube-scheduler` are not reserved: the approver of a
 * request has to check for them.
 */
const isReservedUser = (name: string) => /^(dashboard-0|apiserver-\d+|kubelab:.*)$/s.test(name);

/**
 * Prevents users from requesting certificates with which they would be cluster
 * administrators or components of kubelab.
 */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  kinds: [certificateKind],
  operations: ['CREATE'],
  validate: async ({ kind, object }) => {
    if (signerOf(object) !== apiServerSigner) return;
    const { request = '' } = (object as CertificateSigningRequest).spec ?? {};
    // Imported on demand, because few clusters use this signer.
    const { parseCsr } = await import('@kubelab/pki');
    const csr = await parseCsr(Buffer.from(request, 'base64').toString());
    const rejectionError = (why: string) => statusErrors.forbidden(kind, object.metadata.name, why);
    if (csr === undefined) throw rejectionError('failed to parse CSR');
    const group = csr.organizations.find(isReservedGroup);
    if (group !== undefined)
      throw rejectionError(`use of ${apiServerSigner} signer with ${group} group is not allowed`);
    const { commonName } = csr;
    if (isReservedUser(commonName))
      throw rejectionError(
        `use of ${apiServerSigner} signer with the user name ${commonName} is not allowed`,
      );
  },
};
