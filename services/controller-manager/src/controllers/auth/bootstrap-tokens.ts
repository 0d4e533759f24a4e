import { createHmac } from 'node:crypto';
import { type ConfigMap, configMapKind, deepEqual, type Secret, secretKind } from '@kubelab/api';
import { ignoringNotFound, keyOf } from '@kubelab/client';
import type { Controller } from '../../controller.js';

const tokenType = 'bootstrap.kubernetes.io/token';
/** The longest delay that is used for a timer. Tokens with a longer lifetime are checked again. */
const waitMaxMs = 86_400_000;
const clusterInfoKey = 'kube-public/cluster-info';
const signaturePrefix = 'jws-kubeconfig-';

const isBootstrapToken = ({ type, metadata }: Secret) =>
  type === tokenType && metadata.namespace === 'kube-system';
const decodeField = (secret: Secret | undefined, key: string) =>
  Buffer.from(secret?.data?.[key] ?? '', 'base64').toString();

/**
 * Removes expired bootstrap tokens
 * (https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/).
 */
export const tokenCleaner: Controller = {
  name: 'token-cleaner',
  workers: 1,
  start: (context, queue) => {
    const secrets = context.informer<Secret>(secretKind);
    secrets.addHandlers({ changed: (secret) => isBootstrapToken(secret) && queue.add(keyOf(secret)) });
    return async (key, callContext) => {
      const secret = secrets.get(key);
      const expiration = decodeField(secret, 'expiration');
      if (secret === undefined || secret.type !== tokenType || expiration === '') return undefined;
      const remainingMs = Date.parse(expiration) - context.world.clock.nowMs();
      if (remainingMs > 0) {
        queue.addAfter(key, Math.min(remainingMs, waitMaxMs));
        return undefined;
      }
      // The user may have extended the expiration since the informer saw the token.
      await ignoringNotFound(context.client.for(secretKind).deleteIfUnchanged(secret, {}, callContext));
      return undefined;
    };
  },
};

/**
 * Signs the kubeconfig in the ConfigMap `cluster-info` with each bootstrap token. By verifying this
 * signature, a new node that knows only its token can trust the CA in that kubeconfig.
 */
export const bootstrapSigner: Controller = {
  name: 'bootstrap-signer',
  workers: 1,
  start: (context, queue) => {
    const secrets = context.informer<Secret>(secretKind);
    const configMaps = context.informer<ConfigMap>(configMapKind);
    const onTokenChanged = (secret: Secret) => isBootstrapToken(secret) && queue.add(clusterInfoKey);
    secrets.addHandlers({ changed: onTokenChanged, deleted: onTokenChanged });
    configMaps.addHandlers({
      changed: (configMap) => keyOf(configMap) === clusterInfoKey && queue.add(clusterInfoKey),
    });
    return async (key, callContext) => {
      const configMap = configMaps.get(key);
      const kubeconfig = configMap?.data?.kubeconfig;
      if (configMap === undefined || kubeconfig === undefined) return undefined;
      const nowMs = context.world.clock.nowMs();
      const data = Object.fromEntries([
        ...Object.entries(configMap.data ?? {}).filter(([name]) => !name.startsWith(signaturePrefix)),
        ...secrets
          .list()
          .filter((secret) => isBootstrapToken(secret) && canSign(secret, nowMs))
          .map((secret) => [
            `${signaturePrefix}${decodeField(secret, 'token-id')}`,
            signDetachedJws(kubeconfig, secret),
          ]),
      ]);
      if (deepEqual(data, configMap.data)) return undefined;
      await context.client.for<ConfigMap>(configMapKind).update({ ...configMap, data }, callContext);
      return undefined;
    };
  },
};

function canSign(token: Secret, nowMs: number): boolean {
  const id = decodeField(token, 'token-id');
  const expiration = decodeField(token, 'expiration');
  return (
    /^[a-z0-9]{6}$/.test(id) &&
    token.metadata.name === `bootstrap-token-${id}` &&
    decodeField(token, 'token-secret') !== '' &&
    decodeField(token, 'usage-bootstrap-signing') === 'true' &&
    (expiration === '' || Date.parse(expiration) > nowMs)
  );
}

/**
 * Returns a JWS without its content (RFC 7515, appendix F). kubeadm verifies the signature by recomputing it.
 */
function signDetachedJws(content: string, token: Secret): string {
  const toBase64Url = (text: string) => Buffer.from(text).toString('base64url');
  const header = toBase64Url(JSON.stringify({ alg: 'HS256', kid: decodeField(token, 'token-id') }));
  const hmac = createHmac('sha256', decodeField(token, 'token-secret')).update(
    `${header}.${toBase64Url(content)}`,
  );
  return `${header}..${hmac.digest('base64url')}`;
}
