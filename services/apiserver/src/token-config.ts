import { FlagError } from '@kubelab/component';
import { parseServiceAccountKeys } from '@kubelab/pki/tokens';
import { parseUserFile, readPemFile, readUserBytes, type World } from '@kubelab/world';
import { defaultIssuer, defaultTokenConfig, type TokenConfig } from './auth/tokens/index.js';
import { readStaticTokens } from './auth/tokens/static-tokens.js';

/** Values of kube-apiserver's flags. Empty if not set. */
export interface TokenFlags {
  readonly signingKeyFile: string;
  /** Further public keys, such as those of former signing keys. */
  readonly keyFile: string;
  readonly issuer: string;
  readonly audiences: readonly string[];
  readonly tokenFile: string;
}

/**
 * Builds the configuration of ServiceAccount tokens and static tokens from the flags. Throws FlagError for
 * invalid values. The error message never contains the content of a file.
 */
export async function readTokenFlags(world: Pick<World, 'disk'>, flags: TokenFlags): Promise<TokenConfig> {
  const { issuer, tokenFile } = flags;
  if (issuer !== '' && !/^https:\/\/[^?#]+$/.test(issuer))
    throw new FlagError(`--service-account-issuer must be an https URL without a query, not '${issuer}'`);
  if (flags.signingKeyFile === '' && flags.keyFile !== '')
    throw new FlagError('--service-account-key-file needs --service-account-signing-key-file, too');
  const readOptionalPem = async (path: string) => (path === '' ? '' : readPemFile(world.disk, path));
  const defaults = defaultTokenConfig();
  const effectiveIssuer = issuer === '' ? defaultIssuer : issuer;
  return {
    keys:
      flags.signingKeyFile === ''
        ? defaults.keys
        : parseServiceAccountKeys(
            await readOptionalPem(flags.signingKeyFile),
            await readOptionalPem(flags.keyFile),
          ),
    issuer: effectiveIssuer,
    audiences: flags.audiences.length === 0 ? [effectiveIssuer] : flags.audiences,
    staticTokens:
      tokenFile === ''
        ? defaults.staticTokens
        : parseUserFile(tokenFile, await readUserBytes(world.disk, tokenFile), readStaticTokens),
  };
}
