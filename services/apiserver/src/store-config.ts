import { FlagError } from '@kubelab/component';
import { connectStore, type Store } from '@kubelab/store';
import { currentValueOf, type MaybeLive, mapLiveValue, type WireContext } from '@kubelab/wire';
import { type Address, identityOf, readPemFile, type TlsMaterial, type World } from '@kubelab/world';

/**
 * How the apiserver connects to its store: kubelab's built-in etcd, or a real etcd (3.4 or newer), without
 * TLS if its URLs begin with `http://`.
 */
export type StoreConfig = { readonly servers: MaybeLive<readonly Address[]> } & (
  | { readonly type: 'kubelab' | 'etcd'; readonly tls: TlsMaterial }
  | { readonly type: 'etcd'; readonly plain: true }
);

/** Values of kube-apiserver's flags. Empty if not set. */
export interface StoreFlags {
  readonly store: string;
  readonly servers: MaybeLive<readonly string[]>;
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/**
 * Throws FlagError for invalid values. If a certificate flag is not set, the apiserver's certificate
 * (`componentTls`) is used.
 */
export async function readStoreFlags(
  world: Pick<World, 'disk'>,
  flags: StoreFlags,
  componentTls: TlsMaterial,
): Promise<StoreConfig> {
  const { store: type, certFile, keyFile } = flags;
  if (type !== 'kubelab' && type !== 'etcd')
    throw new FlagError(`--store must be kubelab or etcd, not '${type}'`);
  if ((certFile === '') !== (keyFile === ''))
    throw new FlagError('--etcd-certfile and --etcd-keyfile must be set together');
  // The server list may be a live value, which changes while the apiserver runs.
  const parsedServers = parseServers(currentValueOf(flags.servers));
  const servers = mapLiveValue(flags.servers, (texts) => parseServers(texts).map(({ address }) => address));
  const httpCount = parsedServers.filter(({ scheme }) => scheme === 'http').length;
  if (httpCount === 0) return { type, servers, tls: await readTls(world, flags, componentTls) };
  if (httpCount < parsedServers.length)
    throw new FlagError('--etcd-servers must be all http:// or all https:// URLs');
  if (type === 'etcd') return { type, servers, plain: true };
  throw new FlagError(
    "kubelab's etcd members require mutual TLS; use https:// in --etcd-servers, or --store etcd",
  );
}

function parseServers(texts: readonly string[]) {
  if (texts.length === 0) throw new FlagError('--etcd-servers must list at least one server');
  return texts.map(parseServer);
}

/** Parses `scheme://HOST:PORT` like kube-apiserver. HOST:PORT stands for https. */
function parseServer(text: string): { readonly scheme: string; readonly address: Address } {
  const match = /^(?:(https?):\/\/)?(?:\[([^\]]+)\]|([^:/[\]]+)):(\d{1,5})\/?$/.exec(text);
  const [, scheme = 'https', ipv6Host, hostname, port] = match ?? [];
  const host = ipv6Host ?? hostname;
  if (host === undefined || Number(port) > 65_535)
    throw new FlagError(`--etcd-servers must be HOST:PORT or https://HOST:PORT, not '${text}'`);
  return { scheme, address: { host, port: Number(port) } };
}

async function readTls(
  world: Pick<World, 'disk'>,
  { caFile, certFile, keyFile }: StoreFlags,
  componentTls: TlsMaterial,
): Promise<TlsMaterial> {
  const read = (path: string) => readPemFile(world.disk, path);
  const caPem = caFile === '' ? componentTls.caPem : await read(caFile);
  if (certFile === '') return { ...componentTls, caPem };
  const [certPem, keyPem] = [await read(certFile), await read(keyFile)];
  return { caPem, certPem, keyPem, identity: identityOf(certPem) };
}

export async function openStore(
  context: WireContext,
  config: StoreConfig,
  onMemberLost?: () => void,
): Promise<Store> {
  const { servers, type } = config;
  if (type === 'kubelab') return connectStore(context, { addresses: servers, tls: config.tls, onMemberLost });
  // Imported on demand, because gRPC is a quarter of the code that an apiserver would load.
  const { connectEtcd } = await import('@kubelab/store/etcd');
  return connectEtcd(context, {
    endpoints: currentValueOf(servers),
    ...('plain' in config ? { plain: true } : { tls: config.tls }),
  });
}
