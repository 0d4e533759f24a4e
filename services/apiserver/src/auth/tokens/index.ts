import {
  generateSigningKeyPem,
  jsonWebKey,
  parseServiceAccountKeys,
  type ServiceAccountKeys,
} from '@kubelab/pki/tokens';
import type { World } from '@kubelab/world';
import { objectKeyText } from '../../storage/keys.js';
import type { Storage } from '../../storage/storage.js';
import type { TokenAuthenticator } from '../authenticate.js';
import { bootstrapTokenLookup } from './bootstrap-token.js';
import { type ObjectGetter, serviceAccountTokenVerifier } from './service-account.js';
import { type StaticTokens, staticTokenLookup } from './static-tokens.js';
import { forApiAudiences, invalidToken } from './token-result.js';

/** kubeadm's default, which clients in pods expect. */
export const defaultIssuer = 'https://kubernetes.default.svc.cluster.local';

export interface TokenConfig {
  readonly keys: ServiceAccountKeys;
  /**
   * A cluster in a browser tab has no key. It issues unsigned tokens, which can be inspected but not used to
   * authenticate.
   */
  readonly signer?: 'unsigned';
  /** Issuer of tokens (`iss`): `--service-account-issuer`. */
  readonly issuer: string;
  /** Audiences of tokens for this API: `--api-audiences`. The default is the issuer. */
  readonly audiences: readonly string[];
  readonly staticTokens: StaticTokens;
}

/**
 * Configuration for an apiserver without configured keys. It creates its own key when it starts, so its
 * tokens are valid only for this instance and until it exits. For several instances, configure the shared
 * keys of their cluster's pki.
 */
export function defaultTokenConfig(keys = parseServiceAccountKeys(generateSigningKeyPem(), '')): TokenConfig {
  return { keys, issuer: defaultIssuer, audiences: [defaultIssuer], staticTokens: new Map() };
}

/**
 * Authenticates all kinds of bearer tokens, in Kubernetes' order: static tokens,
 * service accounts, bootstrap tokens.
 */
export class Tokens implements TokenAuthenticator {
  readonly config: TokenConfig;
  readonly lookUp: ObjectGetter;
  readonly #verifiers;

  constructor(world: Pick<World, 'clock'>, storage: Storage, config: TokenConfig) {
    this.config = config;
    this.lookUp = createLookUp(storage);
    const { lookUp } = this;
    const { issuer, keys, audiences: apiAudiences } = config;
    this.#verifiers = [
      forApiAudiences(apiAudiences, staticTokenLookup(config.staticTokens)),
      serviceAccountTokenVerifier({ world, issuer, apiAudiences, keys, lookUp }),
      forApiAudiences(apiAudiences, bootstrapTokenLookup({ world, lookUp })),
    ];
  }

  async authenticate(token: string, audiences = this.config.audiences) {
    for (const verify of this.#verifiers) {
      const result = await verify(token, audiences);
      if (result !== undefined) return result;
    }
    return invalidToken('invalid bearer token');
  }

  /**
   * Content of `/.well-known/openid-configuration`, which external systems use to verify ServiceAccount
   * tokens (OpenID Connect Discovery 1.0).
   */
  openIdConfiguration(host: string): object {
    const { issuer, keys } = this.config;
    return {
      issuer,
      jwks_uri: `https://${host}/openid/v1/jwks`,
      response_types_supported: ['id_token'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: [
        ...new Set(keys.publicKeys.map(({ algorithm }) => algorithm)),
      ].sort(),
    };
  }

  jsonWebKeySet(): object {
    return { keys: this.config.keys.publicKeys.map(jsonWebKey) };
  }
}

/** Looks for an object in the cache, and then in the store, because the cache may not contain it yet. */
function createLookUp(storage: Storage): ObjectGetter {
  return async (kind, namespace, name) => {
    const cache = storage.cache(kind);
    const cached = cache.loaded ? cache.get(objectKeyText(kind, namespace, name))?.object : undefined;
    return cached ?? (await storage.get(kind, namespace, name));
  };
}
