import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  type ApiserverConfig,
  type AuthorizationMode,
  authorizationModes,
  readCompactionInterval,
  readFrontProxyFlags,
  readTokenFlags,
} from '@kubelab/apiserver';
import { parseFlags } from '@kubelab/component';
import { parseServiceAccountKeys } from '@kubelab/pki/tokens';
import { UsageError } from '@kubelab/terminal';
import { parsePortRange } from '@kubelab/topology';
import { readPemFile, type TlsMaterial, type World } from '@kubelab/world';
import type { LogLevel } from 'kubelab';
import { readPlugins } from './admission-flags.js';
import type { ApiserverFlag, Warn } from './contract.js';
import type { GoFlags } from './go-flags.js';

type Flags = GoFlags<ApiserverFlag>;
type TokenConfig = NonNullable<ApiserverConfig['tokens']>;

const loopback = '127.0.0.1';
const tolerationSecondsDefault = 300;

export interface ApiserverSettings {
  readonly config: Partial<ApiserverConfig> &
    Pick<ApiserverConfig, 'secureListen' | 'advertise' | 'serviceCidr' | 'defaultTolerationSeconds'> & {
      readonly tokens: TokenConfig;
    };
  readonly certificate: Pick<TlsMaterial, 'certPem' | 'keyPem'>;
  /** Empty without `--client-ca-file`. */
  readonly clientCaPem: string;
  readonly allowsAnonymous: boolean;
  readonly logLevel: LogLevel;
}

/**
 * Converts the kube-apiserver flags that envtest passes into settings for kubelab's apiserver, and loads the
 * files that they refer to. The etcd connection flags are handled in store.adapter.ts.
 */
export async function readApiserverFlags(world: World, flags: Flags, warn: Warn): Promise<ApiserverSettings> {
  const port = flags.getInteger('secure-port', 6443);
  if (port < 1 || port > 65_535) throw flags.invalidValueError('secure-port', 'from 1 to 65535');
  const range = parsePortRange(flags.getString('service-node-port-range', '30000-32767'));
  if (range === undefined)
    throw flags.invalidValueError('service-node-port-range', 'a range like 30000-32767');
  const advertiseAddress = flags.getString('advertise-address', loopback);
  if (
    !/^\d+(\.\d+){3}$/.test(advertiseAddress) ||
    advertiseAddress.split('.').some((part) => Number(part) > 255)
  )
    throw flags.invalidValueError('advertise-address', 'an IPv4 address');
  const verbosity = flags.getInteger('v', 0);
  const clientCaFile = flags.getString('client-ca-file');
  return {
    config: {
      secureListen: { host: flags.getString('bind-address', loopback), port },
      advertise: { host: advertiseAddress === '0.0.0.0' ? loopback : advertiseAddress, port },
      serviceCidr: readServiceCidr(flags),
      nodePorts: { preferred: [], reserved: [], range },
      compactionIntervalMs: readCompactionInterval(flags.getString('etcd-compaction-interval', '5m0s')),
      authorizationModes: readAuthorizationModes(flags),
      defaultTolerationSeconds: flags.getInteger(
        'default-not-ready-toleration-seconds',
        tolerationSecondsDefault,
      ),
      admission: {
        plugins: readPlugins(flags, warn),
        unreachableTolerationSeconds: flags.getInteger(
          'default-unreachable-toleration-seconds',
          tolerationSecondsDefault,
        ),
      },
      tokens: await readTokenConfig(world, flags, warn),
      frontProxy: await readFrontProxy(world, flags, warn),
    },
    certificate: await readCertificate(world, flags),
    clientCaPem: clientCaFile === '' ? '' : await readPem(world, clientCaFile, 'certificate'),
    allowsAnonymous: flags.getBoolean('anonymous-auth', true),
    logLevel: verbosity >= 4 ? 'debug' : verbosity >= 1 ? 'info' : 'warn',
  };
}

function readServiceCidr(flags: Flags): string {
  const name = 'service-cluster-ip-range';
  const argument = `--${name}=${flags.getString(name, '10.0.0.0/24')}`;
  return parseFlags({ [name]: { kind: 'cidrs', description: '' } }, [argument])[name];
}

/**
 * Rejects unsupported authorization modes, because silently ignoring a mode would give wrong results in tests
 * of permissions.
 */
function readAuthorizationModes(flags: Flags): AuthorizationMode[] {
  const modes = flags.getList('authorization-mode').map((name) => {
    const mode = authorizationModes.find((candidate) => candidate === name);
    if (mode !== undefined) return mode;
    throw flags.invalidValueError('authorization-mode', `a list of ${authorizationModes.join(', ')}`, name);
  });
  return modes.length > 0 ? modes : ['AlwaysAllow'];
}

const pemParsers = {
  certificate: (pem: string) => new X509Certificate(pem),
  key: createPublicKey,
  'private key': createPrivateKey,
};

async function readPem({ disk }: World, path: string, pemType: keyof typeof pemParsers): Promise<string> {
  const pem = await readPemFile(disk, path);
  try {
    pemParsers[pemType](pem);
  } catch (error) {
    throw new UsageError(`${path} does not contain a ${pemType} in PEM format (${error})`, 2);
  }
  return pem;
}

async function readCertificate(world: World, flags: Flags): Promise<ApiserverSettings['certificate']> {
  const certFile = flags.getString('tls-cert-file') || join(flags.getRequired('cert-dir'), 'apiserver.crt');
  const keyFile =
    flags.getString('tls-private-key-file') || join(flags.getRequired('cert-dir'), 'apiserver.key');
  const certPem = await readPem(world, certFile, 'certificate');
  const keyPem = await readPem(world, keyFile, 'private key');
  if (!new X509Certificate(certPem).checkPrivateKey(createPrivateKey(keyPem)))
    throw new UsageError(`${keyFile} is not the key of ${certFile}`, 2);
  return { certPem, keyPem };
}

/**
 * Reads the service account and static token flags. Unlike kubelab's native flags, kube-apiserver's flags
 * allow several key files, and an issuer that is not a URL.
 */
async function readTokenConfig(world: World, flags: Flags, warn: Warn): Promise<TokenConfig> {
  const tokenFile = flags.getString('token-auth-file');
  const defaults = await readTokenFlags(world, {
    tokenFile,
    signingKeyFile: '',
    keyFile: '',
    issuer: '',
    audiences: [],
  });
  const [issuer = defaults.issuer, ...otherIssuers] = flags.getAll('service-account-issuer');
  if (otherIssuers.length > 0) warn('only the first --service-account-issuer has an effect in kubelab');
  const audiences = flags.getList('api-audiences');
  const signingKey = await readPem(
    world,
    flags.getRequired('service-account-signing-key-file'),
    'private key',
  );
  const publicKeys = await Promise.all(
    flags.getAll('service-account-key-file').map((path) => readPem(world, path, 'key')),
  );
  return {
    keys: parseServiceAccountKeys(signingKey, publicKeys.join('\n')),
    issuer,
    audiences: audiences.length > 0 ? audiences : [issuer],
    staticTokens: defaults.staticTokens,
  };
}

async function readFrontProxy(world: World, flags: Flags, warn: Warn): Promise<TlsMaterial | undefined> {
  const files = {
    caFile: flags.getString('requestheader-client-ca-file'),
    certFile: flags.getString('proxy-client-cert-file'),
    keyFile: flags.getString('proxy-client-key-file'),
  };
  const paths = Object.values(files);
  if (!paths.includes('')) return readFrontProxyFlags(world, files);
  if (paths.some((path) => path !== ''))
    warn(
      '--requestheader-client-ca-file, --proxy-client-cert-file and --proxy-client-key-file only have an effect together',
    );
  return undefined;
}
