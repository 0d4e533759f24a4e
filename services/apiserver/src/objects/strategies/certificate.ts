import {
  type CertificateSigningRequest,
  type FieldError,
  fieldErrors,
  isObject,
  type KubeObject,
  parsePemBlocks,
  timestamp,
} from '@kubelab/api';
import type { Strategy } from '../strategy.js';
import { keyPairError } from './key-pair.js';

/**
 * The strategy for CertificateSigningRequests. Signers trust the requester's identity in the spec, so the
 * server fills in those fields and makes the spec immutable.
 */
export const certificateStrategy: Strategy = {
  prepareCreate: (object, { name, uid, groups, extra }) => {
    if (!isObject(object.spec)) return;
    const { username: _name, uid: _uid, groups: _groups, extra: _extra, ...spec } = object.spec;
    object.spec = {
      ...spec,
      username: name,
      groups: [...groups],
      ...(uid === undefined ? {} : { uid }),
      ...(extra === undefined ? {} : { extra }),
    };
  },
  validate: async (object, old) => {
    if (old !== undefined) return certificateErrors(object, old);
    const { spec } = object;
    if (!isObject(spec)) return [];
    // Imported on demand, because few clusters get such requests.
    const { csrProblem } = await import('@kubelab/pki');
    const csrError = await csrProblem(Buffer.from(String(spec.request), 'base64').toString());
    return csrError === undefined ? [] : [fieldErrors.invalid('spec.request', spec.request, csrError)];
  },
  prepareUpdate: (object, old, subresource, nowMs) => {
    object.spec = old.spec;
    if (subresource === 'status') keepApprovalConditions(object, old);
    for (const condition of subresource === '' ? [] : conditionsOf(object)) {
      const oldCondition = conditionsOf(old).find(
        ({ type, status }) => type === condition.type && status === condition.status,
      );
      condition.lastUpdateTime ??= timestamp(nowMs);
      condition.lastTransitionTime ??= oldCondition?.lastTransitionTime ?? timestamp(nowMs);
    }
  },
};

function conditionsOf({ status }: KubeObject) {
  return isObject(status) && Array.isArray(status.conditions) ? status.conditions.filter(isObject) : [];
}

type PartialCsr = Partial<CertificateSigningRequest>;

function certificateErrors({ status }: PartialCsr, old: PartialCsr): FieldError[] {
  if (status?.certificate === old.status?.certificate) return [];
  const problem = parsePemBlocks(status?.certificate ?? '')
    .map((block) => keyPairError(block))
    .find(Boolean);
  return problem === undefined
    ? []
    : [fieldErrors.invalid('status.certificate', '<certificate data>', problem)];
}

/** Only the `approval` subresource may change the Approved and Denied conditions. */
function keepApprovalConditions({ status }: PartialCsr, old: PartialCsr): void {
  if (status?.conditions === undefined) return;
  const decisions = old.status?.conditions?.filter(({ type }) => type === 'Approved' || type === 'Denied');
  status.conditions = status.conditions.map((sentCondition) => ({
    ...(decisions?.find(({ type }) => type === sentCondition.type) ?? sentCondition),
  }));
}
