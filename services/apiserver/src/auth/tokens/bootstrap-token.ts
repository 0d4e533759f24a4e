import { createHash, timingSafeEqual } from 'node:crypto';
import { type Secret, secretKind } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { ObjectGetter } from './service-account.js';
import type { UserLookup } from './token-result.js';

const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const defaultGroup = 'system:bootstrappers';
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

/**
 * Bootstrap tokens (`ID.SECRET`), with which new nodes join a cluster. They are stored in the Secret
 * bootstrap-token-ID in kube-system
 * (https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/).
 */
export function bootstrapTokenLookup(dependencies: {
  readonly world: Pick<World, 'clock'>;
  readonly lookUp: ObjectGetter;
}): UserLookup {
  return async (token) => {
    const [, tokenId = '', tokenSecret = ''] = tokenPattern.exec(token) ?? [];
    if (tokenId === '') return undefined;
    const secretObject = (await dependencies.lookUp(
      secretKind,
      'kube-system',
      `bootstrap-token-${tokenId}`,
    )) as Secret | undefined;
    const readField = (key: string) => Buffer.from(secretObject?.data?.[key] ?? '', 'base64').toString();
    if (
      secretObject === undefined ||
      secretObject.metadata.deletionTimestamp !== undefined ||
      secretObject.type !== 'bootstrap.kubernetes.io/token' ||
      readField('token-id') !== tokenId ||
      !constantTimeEqual(readField('token-secret'), tokenSecret)
    )
      return undefined;
    const expiration = readField('expiration');
    // An expiration that cannot be parsed counts as expired.
    if (expiration !== '' && !(Date.parse(expiration) > dependencies.world.clock.nowMs())) return undefined;
    if (readField('usage-bootstrap-authentication') !== 'true') return undefined;
    const extraGroups = readField('auth-extra-groups')
      .split(',')
      .filter((group) => group !== '');
    if (extraGroups.some((group) => !groupPattern.test(group))) return undefined;
    const groups = [...new Set([defaultGroup, ...extraGroups.sort(), 'system:authenticated'])];
    return { name: `system:bootstrap:${tokenId}`, groups };
  };
}

/** Compares in a time that does not depend on the position of the first difference. */
export function constantTimeEqual(a: string, b: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
