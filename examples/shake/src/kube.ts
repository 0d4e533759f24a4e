/** A minimal client for the namespace `default`. It has no dependencies, so the operator starts quickly. */
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export interface KubeObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly data?: Readonly<Record<string, string>>;
}

// kubelab's kubeconfig has one cluster and one user.
const kubeconfig = readFileSync(process.env.KUBECONFIG ?? '', 'utf8');
const setting = (name: string) => new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '';
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  Buffer.from(setting(`${name}-data`), 'base64'),
);
const agent = new Agent({ ca, cert, key, keepAlive: true });

export class Resource<T extends KubeObject = KubeObject> {
  /** Filled by follow(). Like every cache, it can be behind. */
  cache = new Map<string, T>();
  readonly #url: string;

  constructor(api: string, plural: string) {
    this.#url = `${setting('server')}/${api}/namespaces/default/${plural}`;
  }

  /** Resolves with undefined if the object does not exist. */
  get(name: string): Promise<T | undefined> {
    return this.#call('GET', `/${name}`);
  }

  async list(): Promise<T[]> {
    return (await this.#call<{ items: T[] }>('GET', ''))?.items ?? [];
  }

  async create(object: object): Promise<void> {
    await this.#call('POST', '', object);
  }

  async patch(name: string, changes: object): Promise<void> {
    await this.#call('PATCH', `/${name}`, changes);
  }

  async delete(name: string): Promise<void> {
    await this.#call('DELETE', `/${name}`);
  }

  /** Lists and watches like an informer of client-go: only the first list may be stale. Never resolves. */
  async follow(changed: () => void): Promise<never> {
    for (let query = '?resourceVersion=0'; ; query = '') {
      await this.#listAndWatch(query, changed).catch((error: unknown) => process.stderr.write(`${error}\n`));
      await sleep(50);
    }
  }

  async #listAndWatch(query: string, changed: () => void): Promise<void> {
    const list = await this.#call<KubeObject & { items: T[] }>('GET', query);
    if (list === undefined) throw new Error(`${this.#url} does not exist`);
    this.cache = new Map(list.items.map((item) => [item.metadata.name, item]));
    changed();
    const input = await this.#send('GET', `?watch=true&resourceVersion=${list.metadata.resourceVersion}`);
    for await (const line of createInterface({ input })) {
      const { type, object }: { type: string; object: T } = JSON.parse(line);
      if (type === 'ERROR') return;
      if (type === 'DELETED') this.cache.delete(object.metadata.name);
      else this.cache.set(object.metadata.name, object);
      changed();
    }
  }

  async #call<R>(method: string, path: string, body?: object): Promise<R | undefined> {
    const response = await this.#send(method, path, body);
    const [code, responseBody] = [response.statusCode ?? 500, await text(response)];
    if (code === 404) return undefined;
    if (code >= 400) throw new Error(JSON.parse(responseBody).message);
    return JSON.parse(responseBody);
  }

  #send(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    return new Promise((resolve, reject) => {
      request(`${this.#url}${path}`, { method, headers, agent }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  }
}
