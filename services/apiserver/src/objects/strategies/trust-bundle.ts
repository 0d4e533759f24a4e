import { X509Certificate } from 'node:crypto';
import { type ClusterTrustBundle, fieldErrors, type PemBlock, parsePemBlocks } from '@kubelab/api';
import type { Strategy } from '../strategy.js';
import { isOpenSslError } from './key-pair.js';

/** Validates that a ClusterTrustBundle contains only distinct CA certificates. */
export const trustBundleStrategy: Strategy = {
  validate: ({ spec }: ClusterTrustBundle) =>
    bundleErrors(parsePemBlocks(Buffer.from(spec.trustBundle).toString('base64'))).map((problem) =>
      fieldErrors.invalid('spec.trustBundle', '<value omitted>', problem),
    ),
};

function bundleErrors(blocks: readonly PemBlock[]): string[] {
  if (blocks.length === 0) return ['at least one trust anchor must be provided'];
  const problems = blocks
    .map(anchorError)
    .flatMap((problem, index) => (problem ? `entry ${index} ${problem}` : []));
  if (problems.length > 0) return problems;
  const indicesByPem = new Map<string, number[]>();
  for (const [index, { text }] of blocks.entries())
    indicesByPem.set(text, [...(indicesByPem.get(text) ?? []), index]);
  const duplicates = [...indicesByPem.values()].filter(({ length }) => length > 1);
  return duplicates.map((indices) => `duplicate trust anchor (indices [${indices.join(' ')}])`);
}

function anchorError({ type, hasHeaders, text }: PemBlock): string | undefined {
  if (type !== 'CERTIFICATE') return `has bad block type: ${type}`;
  if (hasHeaders) return 'has PEM block headers';
  try {
    return new X509Certificate(text).ca ? undefined : 'does not have the CA bit set';
  } catch (error) {
    return isOpenSslError(error) ? 'does not parse as X.509' : undefined;
  }
}
