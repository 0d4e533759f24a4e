import type { Node, RuntimeClass, Secret, ServiceAccount } from '../generated/types.js';
import { pemTypes } from '../validate/cluster/certificates.js';
import type { Warner } from './contract.js';
import { cidrWarnings } from './network.js';
import { labelWarnings } from './node-labels.js';

const mountableKey = 'kubernetes.io/enforce-mountable-secrets';

export const nodeWarner: Warner<Node> = {
  *warnings(object) {
    if (object.fields.spec?.externalID)
      yield 'spec.externalID: this field is deprecated, and is unused by Kubernetes';
    yield* object.at('spec').each('podCIDRs').flatMap(cidrWarnings);
  },
};

export const serviceAccountWarner: Warner<ServiceAccount> = {
  *warnings(object, old) {
    const annotation = object.at('metadata').at('annotations').given(mountableKey);
    if (annotation && old?.metadata.annotations?.[mountableKey] === undefined)
      yield `${annotation.path}: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets`;
  },
};

export const secretWarner: Warner<Secret> = {
  *warnings({ fields: { type, data } }) {
    if (type !== 'kubernetes.io/tls') return;
    if (pemTypes(data?.['tls.crt'] ?? '').length === 0)
      yield 'tls: failed to find any PEM data in certificate input';
    else if (pemTypes(data?.['tls.key'] ?? '').length === 0)
      yield 'tls: failed to find any PEM data in key input';
  },
};

export const runtimeClassWarner: Warner<RuntimeClass> = {
  warnings(object) {
    const selector = object.at('scheduling').at('nodeSelector');
    return selector.entries().flatMap(([key]) => labelWarnings(key.reportedAt(selector), ''));
  },
};
