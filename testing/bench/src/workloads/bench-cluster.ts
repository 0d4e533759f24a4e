import { join } from 'node:path';
import { Client, connectApiserver } from '@kubelab/client';
import { type TestCluster, testCluster } from '@kubelab/e2e';
import { loadTls } from '@kubelab/pki/load';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, type WireContext } from '@kubelab/wire';
import { type Address, createRealWorld, type TlsMaterial } from '@kubelab/world';

const defaultPort = 26_443;
/** The wire protocol ports of the two apiservers, relative to the cluster's port. */
const apiserverPortOffsets = [11, 12];

/**
 * A local multi-process cluster for benchmarks, with helpers to connect over kubelab's internal wire
 * protocol. The caller must call remove() when done.
 */
export class BenchCluster {
  /** The underlying test cluster, which runs kubelab commands and lists the component processes. */
  readonly processes: TestCluster;
  readonly url: string;
  #disconnect: () => Promise<void> = () => Promise.resolve();

  constructor(root: string, port: number = defaultPort) {
    this.url = `https://127.0.0.1:${port}`;
    this.processes = testCluster({ root, port, usesDefaultRuntime: true });
  }

  /** Starts the cluster. Hollow nodes are simulated nodes that run no containers. */
  async up(
    nodeCount: number,
    hollowNodeCount: number,
    runtimeFlags: readonly string[] = ['--runtime', 'process'],
  ): Promise<void> {
    await this.processes.up(
      '--nodes',
      String(nodeCount),
      '--hollow-nodes',
      String(hollowNodeCount),
      ...runtimeFlags,
    );
  }

  /** Returns a component's process ID and address. `pid` is 0 if the component is not running. */
  async component(name: string): Promise<{ readonly pid: number; readonly address: Address }> {
    const status = await this.processes.component(name);
    const [host = '', port] = status.address.split(':');
    return { pid: status.pid ?? 0, address: { host, port: Number(port) } };
  }

  /** Prepares connections of the wire protocol with the certificate of a component or of `admin`. */
  async loadWireCredentials(
    name: string,
  ): Promise<{ readonly context: WireContext; readonly tls: TlsMaterial }> {
    const world = createRealWorld({ host: 'bench' });
    const telemetry = silentTelemetry(world, 'bench', 'bench');
    const pkiDirectory = join(this.processes.dataDirectory, 'pki');
    const tls = await loadTls(world, {
      caFile: join(pkiDirectory, 'ca.crt'),
      certFile: join(pkiDirectory, `${name}.crt`),
      keyFile: join(pkiDirectory, `${name}.key`),
    });
    return { context: { world, telemetry, links: createLinks() }, tls };
  }

  /**
   * Connects as the administrator over the wire protocol, so that the results do not include kubectl's
   * overhead.
   */
  async connect(): Promise<Client> {
    const { context, tls } = await this.loadWireCredentials('admin');
    const { port } = this.processes;
    const addresses = apiserverPortOffsets.map((offset) => ({ host: '127.0.0.1', port: port + offset }));
    const transport = connectApiserver(context, { addresses, tls });
    this.#disconnect = () => transport.close();
    return new Client(transport);
  }

  async remove(): Promise<void> {
    await this.#disconnect();
    await this.processes.remove();
  }
}
