import { fieldErrors, isObject, type KubeObject, timestamp } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/** The signer relies on the requester's identity, so the server writes it, and the spec is immutable. */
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
  validate: async ({ spec }, old) => {
    if (old !== undefined || !isObject(spec)) return [];
    // Imported on demand, because few clusters get such requests.
    const { requestDefect } = await import('@kubelab/pki');
    const defect = await requestDefect(Buffer.from(String(spec.request), 'base64').toString());
    return defect === undefined ? [] : [fieldErrors.invalid('spec.request', spec.request, defect)];
  },
  prepareUpdate: (object, old, subresource, nowMs) => {
    object.spec = old.spec;
    for (const condition of subresource === '' ? [] : conditionsOf(object)) {
      const before = conditionsOf(old).find(
        ({ type, status }) => type === condition.type && status === condition.status,
      );
      condition.lastUpdateTime ??= timestamp(nowMs);
      condition.lastTransitionTime ??= before?.lastTransitionTime ?? timestamp(nowMs);
    }
  },
};

function conditionsOf({ status }: KubeObject) {
  return isObject(status) && Array.isArray(status.conditions) ? status.conditions.filter(isObject) : [];
}
