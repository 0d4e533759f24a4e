import { createHash, timingSafeEqual } from 'node:crypto';
import { type Secret, secretKind } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { ObjectGetter } from './service-account.js';
import { invalidToken, type TokenVerifier } from './token-result.js';

const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const defaultGroup = 'system:bootstrappers';
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;

/**
 * Bootstrap tokens (`ID.SECRET`), with which new nodes join a cluster. They are stored in the Secret
 * bootstrap-token-ID in kube-system
 * (https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/).
 */
export function bootstrapTokenVerifier(dependencies: {
  readonly world: Pick<World, 'clock'>;
  readonly lookUp: ObjectGetter;
}): TokenVerifier {
  return async (token, audiences) => {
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
      return invalidToken('there is no such bootstrap token');
    const expiration = readField('expiration');
    // An expiration that cannot be parsed counts as expired.
    if (expiration !== '' && !(Date.parse(expiration) > dependencies.world.clock.nowMs()))
      return invalidToken('the bootstrap token has expired');
    if (readField('usage-bootstrap-authentication') !== 'true')
      return invalidToken('the bootstrap token is not for authentication');
    const extraGroups = readField('auth-extra-groups')
      .split(',')
      .filter((group) => group !== '');
    if (extraGroups.some((group) => !groupPattern.test(group)))
      return invalidToken('the bootstrap token names groups that are not of bootstrappers');
    const groups = [...new Set([defaultGroup, ...extraGroups, 'system:authenticated'])];
    return { isValid: true, user: { name: `system:bootstrap:${tokenId}`, groups }, audiences };
  };
}

/** Compares in a time that does not depend on the position of the first difference. */
export function constantTimeEqual(a: string, b: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
