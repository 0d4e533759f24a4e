// The API behavior and `kubectl get` columns of ServiceAccounts, the RBAC kinds and the certificate kinds.

import type {
  CertificateSigningRequest,
  ClusterRoleBinding,
  ClusterTrustBundle,
  PodCertificateRequest,
  ServiceAccount,
} from '../generated/types.js';
import { ageColumn, column, nameColumn, noneText, wideOnly } from '../printing/column.js';
import { signingRequestValidator } from '../validate/cluster/certificates.js';
import { podCertificateValidator, trustBundleValidator } from '../validate/cluster/pod-certificates.js';
import { roleBindingValidator, roleValidator } from '../validate/cluster/rbac.js';
import { formatAge } from '../values/names-and-times.js';
import { serviceAccountWarner } from '../warnings/cluster.js';
import type { BuiltInKind } from './contract.js';

export const serviceAccount: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  shortNames: ['sa'],
  returnsDeleted: true,
  validator: { requiresQualifiedFinalizers: true },
  warner: serviceAccountWarner,
  columns: [
    nameColumn,
    column<ServiceAccount>('Secrets', ({ secrets }) => (secrets ?? []).length, {
      featureGate: 'ServiceAccountSecretsColumn',
    }),
    ageColumn,
  ],
};

export const role: BuiltInKind = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'Role',
  createOnUpdate: true,
  validator: roleValidator,
};

export const clusterRole: BuiltInKind = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  createOnUpdate: true,
  validator: roleValidator,
};

function subjectNamesCell(kind: string) {
  return ({ subjects }: ClusterRoleBinding) => {
    const subjectsOfKind = (subjects ?? []).filter((subject) => subject.kind === kind);
    return subjectsOfKind
      .map((subject) =>
        kind === 'ServiceAccount' ? `${subject.namespace ?? ''}/${subject.name}` : subject.name,
      )
      .join(', ');
  };
}

const roleBindingColumns = [
  nameColumn,
  column<ClusterRoleBinding>('Role', ({ roleRef }) => `${roleRef.kind}/${roleRef.name}`),
  ageColumn,
  column<ClusterRoleBinding>('Users', subjectNamesCell('User'), wideOnly),
  column<ClusterRoleBinding>('Groups', subjectNamesCell('Group'), wideOnly),
  column<ClusterRoleBinding>('ServiceAccounts', subjectNamesCell('ServiceAccount'), wideOnly),
];

export const roleBinding: BuiltInKind = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'RoleBinding',
  createOnUpdate: true,
  validator: roleBindingValidator,
  columns: roleBindingColumns,
};

export const clusterRoleBinding: BuiltInKind = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  createOnUpdate: true,
  validator: roleBindingValidator,
  columns: roleBindingColumns,
};

function certificateCondition({ status }: CertificateSigningRequest): string {
  const types = (status?.conditions ?? []).map(({ type }) => type);
  const decision = ['Denied', 'Approved'].find((type) => types.includes(type)) ?? 'Pending';
  const failed = types.includes('Failed') ? ['Failed'] : [];
  const issued = (status?.certificate ?? '') === '' ? [] : ['Issued'];
  return [decision, ...failed, ...issued].join(',');
}

export const certificateSigningRequest: BuiltInKind = {
  apiVersion: 'certificates.k8s.io/v1',
  kind: 'CertificateSigningRequest',
  shortNames: ['csr'],
  validator: signingRequestValidator,
  columns: [
    nameColumn,
    ageColumn,
    column<CertificateSigningRequest>('SignerName', ({ spec }) => spec?.signerName ?? noneText),
    column<CertificateSigningRequest>('Requestor', ({ spec }) => spec?.username ?? ''),
    column<CertificateSigningRequest>('RequestedDuration', ({ spec }) =>
      spec?.expirationSeconds === undefined ? noneText : formatAge(spec.expirationSeconds * 1000),
    ),
    column<CertificateSigningRequest>('Condition', certificateCondition),
  ],
};

export const clusterTrustBundle: BuiltInKind = {
  apiVersion: 'certificates.k8s.io/v1',
  kind: 'ClusterTrustBundle',
  requiresResourceVersion: true,
  validator: trustBundleValidator,
  columns: [nameColumn, column<ClusterTrustBundle>('SignerName', ({ spec }) => spec.signerName ?? noneText)],
};

export const podCertificateRequest: BuiltInKind = {
  apiVersion: 'certificates.k8s.io/v1',
  kind: 'PodCertificateRequest',
  requiresResourceVersion: true,
  validator: podCertificateValidator,
  columns: [
    nameColumn,
    column<PodCertificateRequest>('PodName', ({ spec }) => spec.podName),
    column<PodCertificateRequest>('ServiceAccountName', ({ spec }) => spec.serviceAccountName),
    column<PodCertificateRequest>('NodeName', ({ spec }) => spec.nodeName),
    column<PodCertificateRequest>('SignerName', ({ spec }) => spec.signerName),
    column<PodCertificateRequest>('State', ({ status }) => status?.conditions?.[0]?.type ?? 'Pending'),
  ],
};
