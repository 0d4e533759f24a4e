import { debugMethods } from '@kubelab/component/methods';
import { supervisorMethods } from '@kubelab/component/supervisor-methods';
import { components, type KnownCluster, supervisorAddress } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import type { StreamMethod, UnaryMethod } from '@kubelab/wire';
import { headOnly, type Message, type WireClient, type WireContext, WireError } from '@kubelab/wire';
import { dialComponent } from '../../cluster/dial-component.js';

const connectTimeoutMs = 10_000;
/**
 * The timeout is long because an etcd member needs about a minute to install a snapshot of the maximum size.
 */
const callTimeoutMs = 600_000;

/** A component has refused a call, or cannot be reached. */
export class CallFailed extends UsageError {}

/**
 * Calls components by name over kubelab's internal RPC protocol, for backup and restore. A failed request,
 * download or upload rejects with CallFailed.
 */
export class ComponentCaller {
  readonly #context: WireContext;
  readonly #cluster: KnownCluster;
  readonly #clients = new Map<string, WireClient>();
  #isClosed = false;

  constructor(context: WireContext, knownCluster: KnownCluster) {
    this.#context = context;
    this.#cluster = knownCluster;
  }

  /** Returns the response's head, or undefined if the call fails or times out. */
  tryQuery<Response>(
    name: string,
    method: UnaryMethod<null, Response>,
    deadlineMs?: number,
  ): Promise<Response | undefined> {
    return this.tryCall(name, method, null, deadlineMs);
  }

  /** Like tryQuery(), for a method with arguments. */
  async tryCall<Request, Response>(
    name: string,
    method: UnaryMethod<Request, Response>,
    head: NoInfer<Request>,
    deadlineMs = 3_000,
  ): Promise<Response | undefined> {
    try {
      return await this.#getClient(name).call(method, head, { deadlineMs });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return undefined;
    }
  }

  async request<Request>(name: string, method: UnaryMethod<Request>, head: NoInfer<Request>): Promise<void> {
    try {
      const client = await this.#connect(name);
      await client.call(method, head, { deadlineMs: callTimeoutMs });
    } catch (error) {
      throw toCallError(name, error);
    }
  }

  async *download<Request, Response>(
    name: string,
    method: StreamMethod<Request, Response, never>,
    head: NoInfer<Request>,
  ): AsyncGenerator<Message<Response>, void> {
    try {
      yield* await this.#openStream(name, method, head);
    } catch (error) {
      throw toCallError(name, error);
    }
  }

  /** Returns the head of the last response. */
  async upload<Request, Response>(
    name: string,
    method: StreamMethod<Request, Response, null>,
    head: NoInfer<Request>,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<Response | undefined> {
    try {
      const stream = await this.#openStream(name, method, head);
      for await (const payload of chunks) {
        await stream.waitUntilWritable();
        if (!stream.send({ head: null, payload })) break;
      }
      stream.end();
      let response: Response | undefined;
      for await (const message of stream) response = message.head;
      return response;
    } catch (error) {
      throw toCallError(name, error);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  async #openStream<Request, Response, Sent>(
    name: string,
    method: StreamMethod<Request, Response, Sent>,
    head: Request,
  ) {
    const options = { deadlineMs: Number.POSITIVE_INFINITY };
    return (await this.#connect(name)).openStream(method, headOnly(head), options);
  }

  /**
   * Connects with a short timeout first, so that a call with a long deadline still fails quickly if its
   * component is down.
   */
  async #connect(name: string): Promise<WireClient> {
    const client = this.#getClient(name);
    const options = { deadlineMs: connectTimeoutMs };
    if (client.connected) return client;
    if (name === 'supervisor') await client.call(supervisorMethods.status, null, options);
    else await client.call(debugMethods.ready, null, options);
    return client;
  }

  #getClient(name: string): WireClient {
    if (this.#isClosed) throw new CallFailed(`${name} was not called because the command is exiting`);
    const { cluster, tls } = this.#cluster;
    const cachedClient = this.#clients.get(name);
    if (cachedClient !== undefined) return cachedClient;
    const address =
      components(cluster).find((spec) => spec.name === name)?.listen ?? supervisorAddress(cluster);
    const client = dialComponent(this.#context, { name, listen: address }, tls);
    this.#clients.set(name, client);
    return client;
  }
}

function toCallError(name: string, error: unknown): unknown {
  if (!(error instanceof WireError)) return error;
  return new CallFailed(`${name}: ${error.message}`);
}

/** Like Promise.all, but waits for all work to settle before it rejects. */
export async function runAllToCompletion<T>(
  items: readonly T[],
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  for (const result of await Promise.allSettled(items.map(work)))
    if (result.status === 'rejected') throw result.reason;
}
