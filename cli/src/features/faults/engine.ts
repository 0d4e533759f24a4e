import { addressesOf } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { type WireClient, WireError } from '@kubelab/wire';
import { type Address, identityOf, type TlsMaterial } from '@kubelab/world';
import { dialComponent } from '../../cluster/dial-component.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { readCurrentContext } from '../kubeconfig/read.js';

/**
 * How to reach the chaos engine (chaos-0). By default, the address and certificate come from the data
 * directory. Setting both options selects another cluster, such as one that runs in containers.
 */
export interface EngineOptions {
  readonly engine?: Address;
  readonly kubeconfig?: string;
}

/** Connects to the cluster's chaos-0 and runs the function. Errors from chaos-0 become one-line messages. */
export async function withChaosEngine<T>(
  host: CommandHost,
  dataDirectory: string,
  options: EngineOptions,
  work: (client: WireClient) => Promise<T>,
): Promise<T> {
  const { address, tls } = await resolveEngineAccess(host, dataDirectory, options);
  const client = dialComponent(host.createWireContext('kubelab'), { name: 'chaos-0', listen: address }, tls);
  try {
    return await work(client);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    if (client.connected) throw new UsageError(error.message, error.code === 'invalidArgument' ? 2 : 1);
    throw new UsageError(`chaos-0 is not responding at ${address.host}:${address.port}: ${error.message}`);
  } finally {
    await client.close();
  }
}

async function resolveEngineAccess(
  host: CommandHost,
  dataDirectory: string,
  { engine, kubeconfig }: EngineOptions,
): Promise<{ readonly address: Address; readonly tls: TlsMaterial }> {
  if (kubeconfig !== undefined && engine !== undefined)
    return { address: engine, tls: await readKubeconfigTls(host, kubeconfig) };
  if (kubeconfig !== undefined || engine !== undefined)
    throw new UsageError('--engine and --kubeconfig must be used together', 2);
  const { cluster, tls } = await clusterOf(host, dataDirectory);
  const [address] = addressesOf(cluster, 'chaos');
  if (address === undefined)
    throw new UsageError("this cluster has no chaos-0; add it with 'kubelab add chaos'");
  return { address, tls };
}

async function readKubeconfigTls(host: CommandHost, file: string): Promise<TlsMaterial> {
  const { caPem, certPem, keyPem } = await readCurrentContext(host, file);
  if (caPem === undefined || certPem === undefined || keyPem === undefined)
    throw new UsageError(
      `the current context of ${file} needs a certificate authority and a client certificate, because chaos-0 accepts no tokens`,
    );
  return { caPem, certPem, keyPem, identity: identityOf(certPem) };
}
