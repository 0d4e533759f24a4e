import { isIP } from '@kubelab/api';
import type { DnsConfig } from '@kubelab/kubelet/machine';
import type { Address, World } from '@kubelab/world';
import { type Answer, decode, encode, RECURSION_DESIRED, type RecordType } from 'dns-packet';
import {
  ConnectError,
  type HttpRequest,
  type HttpResponse,
  neverRespond,
  returnConnectError,
  type Server,
  type Source,
} from './contract.js';
import type { PodNetwork } from './network.js';

const dnsPort = 53;
const rcodeMask = 0xf;
/** The DNS response codes NOERROR and NXDOMAIN. Any other code counts as SERVFAIL. */
const definitiveRcodes = { noError: 0, noName: 3 };
const validNamePattern = /^(?=.{1,253}$)([\w-]{1,63}\.)*[\w-]{1,63}$/;

export interface ClientOptions extends Source {
  readonly world: World;
  readonly network: PodNetwork;
  readonly dns?: DnsConfig | undefined;
  /** The entries of /etc/hosts: addresses by name. */
  readonly hosts?: ReadonlyMap<string, string>;
}

export interface ConnectOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export type LookupResult =
  | { readonly outcome: 'found'; readonly answers: readonly Answer[] }
  | { readonly outcome: 'NXDOMAIN' | 'SERVFAIL' | 'timeout' };

/**
 * The TCP, HTTP and DNS client of one simulated pod or machine. Its methods reject with ConnectError or the
 * signal's reason.
 */
export class NetworkClient {
  readonly #options: ClientOptions;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  get ip(): string {
    return this.#options.ip;
  }

  get nameservers(): readonly string[] {
    return this.#options.dns?.servers ?? [];
  }

  /** Opens a TCP connection to a name or an address. */
  connect(target: Address, connectOptions: ConnectOptions): Promise<Server> {
    return this.#withTimeout(connectOptions, target, this.#connect(target));
  }

  request(
    target: Address,
    request: Omit<HttpRequest, 'client'>,
    connectOptions: ConnectOptions,
  ): Promise<HttpResponse> {
    const response = this.#connect(target).then((server) => {
      if (server.http === undefined) throw new ConnectError('reset', target);
      return server.http({ client: this.ip, ...request });
    });
    return this.#withTimeout(connectOptions, target, response);
  }

  /** Queries the name with each domain of the search list, in the order that `ndots` gives. */
  async lookup(name: string, type: RecordType, servers = this.nameservers): Promise<LookupResult> {
    const qualifiedNames = (this.#options.dns?.searches ?? []).map((domain) => `${name}.${domain}`);
    const orderedNames =
      name.split('.').length > this.#resolverOption('ndots', 1)
        ? [name, ...qualifiedNames]
        : [...qualifiedNames, name];
    const candidates = name.endsWith('.') ? [name.slice(0, -1)] : orderedNames;
    let outcome: 'NXDOMAIN' | 'SERVFAIL' = 'NXDOMAIN';
    for (const candidate of candidates.filter((text) => validNamePattern.test(text))) {
      const query = encode({
        type: 'query',
        flags: RECURSION_DESIRED,
        questions: [{ name: candidate, type }],
      });
      const reply = await this.#query(servers, query);
      if (reply === undefined) return { outcome: 'timeout' };
      const { flags = 0, answers = [] } = decode(reply);
      if (answers.length > 0) return { outcome: 'found', answers };
      if (!Object.values(definitiveRcodes).includes(flags & rcodeMask)) outcome = 'SERVFAIL';
    }
    return { outcome };
  }

  /** Returns the first reply of a server, or undefined. */
  async #query(servers: readonly string[], query: Buffer): Promise<Buffer | undefined> {
    const { network, world } = this.#options;
    const timeoutMs = this.#resolverOption('timeout', 5) * 1000;
    for (const host of servers) {
      const target = { host, port: dnsPort, protocol: 'UDP' } as const;
      const pendingReply = network
        .connect(world, this.#options, target)
        .then(async (server) => (await server.dns?.(query)) ?? neverRespond());
      const reply = await this.#withTimeout({ timeoutMs }, target, pendingReply).catch(returnConnectError);
      if (!(reply instanceof ConnectError)) return reply;
    }
    return undefined;
  }

  #resolverOption(name: string, fallback: number): number {
    const optionText = this.#options.dns?.options.find((option) => option.startsWith(`${name}:`));
    const value = optionText?.slice(name.length + 1) ?? '';
    return /^\d{1,2}$/.test(value) ? Number(value) : fallback;
  }

  async #connect(target: Address): Promise<Server> {
    const { network, world } = this.#options;
    return network.connect(world, this.#options, {
      host: await this.#resolveHost(target),
      port: target.port,
    });
  }

  async #resolveHost(target: Address): Promise<string> {
    const mappedHost =
      target.host === 'localhost' ? '127.0.0.1' : (this.#options.hosts?.get(target.host) ?? target.host);
    if (isIP(mappedHost) !== 0) return mappedHost;
    const lookup = await this.lookup(target.host, 'A');
    for (const answer of lookup.outcome === 'found' ? lookup.answers : [])
      if (answer.type === 'A') return answer.data;
    throw new ConnectError(['found', 'NXDOMAIN'].includes(lookup.outcome) ? 'noName' : 'noDns', target);
  }

  #withTimeout<T>({ timeoutMs, signal }: ConnectOptions, target: Address, work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cleanUp = () => {
        timer.cancel();
        signal?.removeEventListener('abort', abort);
      };
      const abort = () => {
        cleanUp();
        reject(signal?.reason ?? new ConnectError('timeout', target));
      };
      const timer = this.#options.world.timers.setTimeout(abort, signal?.aborted ? 0 : timeoutMs);
      signal?.addEventListener('abort', abort);
      work.finally(cleanUp).then(resolve, reject);
    });
  }
}

/** Formats a failure as Node.js does. */
export function nodeErrorText(
  { failure, target: { host, port } }: ConnectError,
  timeoutText: string,
): string {
  return {
    refused: `connect ECONNREFUSED ${host}:${port}`,
    unreachable: `connect EHOSTUNREACH ${host}:${port}`,
    reset: 'read ECONNRESET',
    noName: `getaddrinfo ENOTFOUND ${host}`,
    noDns: `getaddrinfo EAI_AGAIN ${host}`,
    timeout: timeoutText,
  }[failure];
}
