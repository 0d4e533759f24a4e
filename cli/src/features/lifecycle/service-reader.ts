import { ApiError, type Service, serviceKind } from '@kubelab/api';
import { type ApiTransport, Client, connectApiserver } from '@kubelab/client';
import type { WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { findEmptyServices } from '../../cluster/empty-services.js';

/** If the first read takes longer, every apiserver is asked. */
const headStartMs = 300;

interface Options {
  readonly addresses: readonly Address[];
  readonly tls: TlsMaterial;
}

/** The test read of `kubelab status`. It fails only if no apiserver can serve it. */
export class ServiceReader {
  readonly #context: WireContext;
  readonly #options: Options;
  readonly #transports: ApiTransport[] = [];
  readonly #closeController = new AbortController();

  constructor(context: WireContext, options: Options) {
    this.#context = context;
    this.#options = options;
  }

  /** Resolves to undefined if all reads have failed. */
  findEmptyServices(): Promise<string[] | undefined> {
    const { addresses } = this.#options;
    const { signal } = this.#closeController;
    // The chosen apiserver may have lost etcd a moment ago, and not have announced that yet.
    const laterReads = (addresses.length > 1 ? addresses : []).map(async (address) => {
      await this.#context.world.timers.sleep(headStartMs, signal).catch(() => undefined);
      return signal.aborted ? undefined : this.#readFrom([address]);
    });
    const reads = [this.#readFrom(addresses), ...laterReads];
    const allFailed = Promise.all(reads).then((results) => results.find((result) => result !== undefined));
    return Promise.race([allFailed, ...reads.map(async (read) => (await read) ?? allFailed)]);
  }

  async close(): Promise<void> {
    this.#closeController.abort();
    await Promise.all(this.#transports.map((transport) => transport.close()));
  }

  async #readFrom(addresses: readonly Address[]): Promise<string[] | undefined> {
    const transport = connectApiserver(this.#context, {
      ...this.#options,
      addresses,
      overlapsAttempts: true,
    });
    this.#transports.push(transport);
    const client = new Client(transport);
    const callContext = { signal: this.#closeController.signal };
    try {
      const { items } = await client.for<Service>(serviceKind).list({}, callContext);
      return await findEmptyServices(client, items, callContext);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return undefined;
    }
  }
}
