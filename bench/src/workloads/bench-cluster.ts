import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, connectApiserver } from '@kubelab/client';
import { loadTls } from '@kubelab/pki/load';
import { withoutDockerHub } from '@kubelab/registry/mock';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, type WireContext } from '@kubelab/wire';
import { type Address, createRealWorld, type TlsMaterial } from '@kubelab/world';

const port = 26_443;
const apiserverWirePorts = [11, 12];
const readyTimeoutMs = 180_000;

export interface ComponentFigures {
  readonly name: string;
  readonly kind: string;
  readonly pid: number | null;
  readonly address: string;
}

/** A cluster of processes for one benchmark. The caller ends it with remove(). */
export class BenchCluster {
  readonly #root: string;
  readonly data = mkdtempSync(join(tmpdir(), 'kubelab-bench-'));
  readonly url = `https://127.0.0.1:${port}`;
  #disconnect: () => Promise<void> = () => Promise.resolve();

  constructor(root: string) {
    this.#root = root;
  }

  up(nodes: number, hollowNodes: number, runtime: readonly string[] = ['--runtime', 'process']): void {
    const sizes = ['--nodes', String(nodes), '--hollow-nodes', String(hollowNodes)];
    const lifetime = ['--until-exit-of', String(process.pid)];
    withoutDockerHub(this.data);
    this.#kubelab('up', '--detach', '--port', String(port), ...sizes, ...runtime, ...lifetime);
  }

  loadImage(layout: string): void {
    this.#kubelab('image', 'load', layout);
  }

  components(): ComponentFigures[] {
    const answer: { components: ComponentFigures[] } = JSON.parse(this.#kubelab('status', '-o', 'json'));
    return answer.components;
  }

  /** `pid` is 0 if the component does not run. */
  component(name: string): { readonly pid: number; readonly address: Address } {
    const found = this.components().find((component) => component.name === name);
    if (found === undefined) throw new Error(`the cluster has no ${name}`);
    const [host = '', port] = found.address.split(':');
    return { pid: found.pid ?? 0, address: { host, port: Number(port) } };
  }

  stop(name: string): void {
    this.#kubelab('stop', name);
  }

  start(name: string): void {
    this.#kubelab('start', name);
  }

  /** Prepares connections of the wire protocol with the certificate of a component or of `admin`. */
  async wire(name: string): Promise<{ readonly context: WireContext; readonly tls: TlsMaterial }> {
    const world = createRealWorld({ host: 'bench' });
    const telemetry = silentTelemetry(world, 'bench', 'bench');
    const pki = join(this.data, 'pki');
    const tls = await loadTls(world, {
      caFile: join(pki, 'ca.crt'),
      certFile: join(pki, `${name}.crt`),
      keyFile: join(pki, `${name}.key`),
    });
    return { context: { world, telemetry, links: createLinks() }, tls };
  }

  /** Connects as the administrator over the wire protocol, so that the results do not include kubectl. */
  async connect(): Promise<Client> {
    const { context, tls } = await this.wire('admin');
    const addresses = apiserverWirePorts.map((offset) => ({ host: '127.0.0.1', port: port + offset }));
    const transport = connectApiserver(context, { addresses, tls });
    this.#disconnect = () => transport.close();
    return new Client(transport);
  }

  async remove(): Promise<void> {
    await this.#disconnect();
    this.#kubelab('down');
    rmSync(this.data, { recursive: true, force: true });
  }

  #kubelab(...args: readonly string[]): string {
    const cli = join(this.#root, 'dist/kubelab.mjs');
    const options = { cwd: this.#root, encoding: 'utf8', timeout: readyTimeoutMs } as const;
    const done = spawnSync(process.execPath, [cli, '--data', this.data, ...args], options);
    if (done.status !== 0 && args[0] !== 'status')
      throw new Error(`kubelab ${args.join(' ')}: ${done.stderr}${done.stdout}`);
    return done.stdout;
  }
}
