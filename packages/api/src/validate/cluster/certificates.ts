import type { CertificateSigningRequest } from '../../generated/types.js';
import { parsePemBlocks } from '../../values/pem.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { type Format, validateDnsLabel, validateDnsSubdomain, validatePathSegment } from '../formats.js';
import { conditionStatuses } from '../metadata.js';

const decisionTypes = ['Approved', 'Denied'];
const permanentConditionTypes = [...decisionTypes, 'Failed'];

export const signingRequestValidator: Validator<CertificateSigningRequest> = {
  nameFormat: validatePathSegment,
  requiresQualifiedFinalizers: true,
  check(request) {
    const spec = request.at('spec');
    if (parsePemBlocks(spec.at('request').text)[0]?.type !== 'CERTIFICATE REQUEST')
      spec.at('request').invalid('PEM block type must be CERTIFICATE REQUEST');
    const [usages, seenUsages] = [spec.requireField('usages')?.items() ?? [], new Set()];
    for (const usage of usages) usage.checkEnum();
    for (const usage of usages) usage.checkUnique(seenUsages);
    if (spec.fields.signerName === 'kubernetes.io/legacy-unknown')
      spec.at('signerName').invalid('the legacy signerName is not allowed via this API version');
    spec.requireField('signerName')?.check(checkSigner);
    spec
      .ifSet('expirationSeconds')
      ?.atLeast(600, 'may not specify a duration less than 600 seconds (10 minutes)');
  },
  checkStatus(request, old) {
    const certificate = request.at('status').at('certificate');
    checkRequestConditions(request, old);
    const error = certificate.text && certificateChainErrorMessage(certificate.text);
    if (error) certificate.invalid(error, '<certificate data>');
    const conditions = request.at('status').at('conditions');
    for (const type of decisionTypes) {
      const [newConditions, oldConditions] = [
        conditionsOfType(request.value, type),
        conditionsOfType(old, type),
      ];
      if (newConditions.length > oldConditions.length)
        conditions.forbidden(`updates may not add a condition of type "${type}"`);
    }
    if (old.status?.certificate && certificate.value !== old.status.certificate)
      certificate.forbidden('updates may not modify existing certificate content');
  },
  checkSubresource: checkRequestConditions,
};

function certificateChainErrorMessage(base64Pem: string): string | undefined {
  const blocks = parsePemBlocks(base64Pem);
  for (const { type, hasHeaders } of blocks) {
    if (type !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found "${type}"`;
    if (hasHeaders) return 'no PEM block headers are permitted';
  }
  return blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}

function conditionsOfType(request: CertificateSigningRequest | undefined, conditionType: string) {
  return (request?.status?.conditions ?? []).filter(({ type }) => type === conditionType);
}

export function checkSigner(signer: FieldCursor<string>): void {
  const [domain = '', path, ...extraSegments] = signer.text.split('/');
  if (path === undefined || extraSegments.length > 0) {
    signer.invalid("must be a fully qualified domain and path of the form 'example.com/signer-name'");
    return;
  }
  const checkDnsLabels = (text: string, format: Format) => {
    const invalidLabel = text.split('.').find((label) => format(label).length > 0);
    if (invalidLabel !== undefined)
      for (const detail of format(invalidLabel))
        signer.invalid(`validating label "${invalidLabel}": ${detail}`, text);
  };
  signer.withValue(domain).maxBytes(253);
  checkDnsLabels(domain, validateDnsLabel);
  if (!domain.includes('.'))
    signer.invalid('should be a domain with at least two segments separated by dots', domain);
  checkDnsLabels(path, validateDnsSubdomain);
  // The limit leaves room for `DOMAIN/NAMESPACE.NAME`: 253 + 1 + 63 + 1 + 253 bytes.
  signer.maxBytes(571);
}

function checkRequestConditions(
  request: FieldCursor<CertificateSigningRequest>,
  old: CertificateSigningRequest,
): void {
  const [conditions, seenTypes] = [request.at('status').at('conditions'), new Set()];
  for (const condition of conditions.items()) {
    const type = condition.at('type');
    condition.requireField('type');
    condition
      .requireField('status')
      ?.checkEnum(permanentConditionTypes.includes(type.text) ? ['True'] : conditionStatuses);
    if (
      decisionTypes.includes(type.text) &&
      decisionTypes.some((other) => other !== type.text && seenTypes.has(other))
    )
      type.invalid('Approved and Denied conditions are mutually exclusive');
    type.checkUnique(seenTypes);
  }
  for (const type of permanentConditionTypes)
    if (conditionsOfType(request.value, type).length < conditionsOfType(old, type).length)
      conditions.forbidden(`updates may not remove a condition of type "${type}"`);
}
