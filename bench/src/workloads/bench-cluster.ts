import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, connectApiserver } from '@kubelab/client';
import { loadTls } from '@kubelab/pki/load';
import { withoutDockerHub } from '@kubelab/registry/mock';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';

const port = 26_443;
const apiserverWirePorts = [11, 12];
const readyTimeoutMs = 180_000;

export interface ComponentFigures {
  readonly name: string;
  readonly kind: string;
  readonly pid: number | null;
}

/** A cluster of processes for one benchmark, which removes it afterwards. */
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

  /** Connects as the administrator over the wire protocol, so that the results do not include kubectl. */
  async connect(): Promise<Client> {
    const world = createRealWorld({ host: 'bench' });
    const telemetry = silentTelemetry(world, 'bench', 'bench');
    const pki = join(this.data, 'pki');
    const tls = await loadTls(world, {
      caFile: join(pki, 'ca.crt'),
      certFile: join(pki, 'admin.crt'),
      keyFile: join(pki, 'admin.key'),
    });
    const addresses = apiserverWirePorts.map((offset) => ({ host: '127.0.0.1', port: port + offset }));
    const transport = connectApiserver({ world, telemetry, links: createLinks() }, { addresses, tls });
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
