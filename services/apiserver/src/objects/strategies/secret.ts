import { parsePemBlocks, type Secret } from '@kubelab/api';
import type { Strategy } from '../strategy.js';
import { keyPairError } from './key-pair.js';

/** Warns if a TLS Secret's certificate or key is malformed, or if they do not match. */
export const secretStrategy: Strategy = {
  warnings: ({ type: secretType, data = {} }: Secret) => {
    if (secretType !== 'kubernetes.io/tls') return [];
    const certificate = parsePemBlocks(data['tls.crt'] ?? '').find(({ type }) => type === 'CERTIFICATE');
    const key = parsePemBlocks(data['tls.key'] ?? '').find(({ type }) => type.endsWith('PRIVATE KEY'));
    const problem = certificate && key && keyPairError(certificate, key);
    return problem === undefined ? [] : [problem];
  },
};
