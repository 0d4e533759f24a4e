import { type ChildProcess, spawn } from 'node:child_process';
import { getSystemErrorName } from 'node:util';
import { withAnonymousLauncher } from './anonymous-launcher.adapter.js';
import { relayEndType, relayName, relayPlan, relayRequest } from './netlink-relay.js';
import { decodeSocket, type KernelSocket, lookupsPerRequestMax, netlinkHeaderBytes } from './sock-diag.js';

const NLMSG = { ERROR: 2, DONE: 3 };
/** A request with more results fails. */
const resultsMax = 65_536;

/** A socket, or a negated errno. */
type Result = KernelSocket | number;

interface PendingRequest {
  readonly results: Result[];
  readonly resolve: (results: Result[]) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Reads the kernel's socket tables. Reading this process's network namespace needs no privileges, and reading
 * another namespace needs CAP_SYS_ADMIN. Node.js has no netlink sockets, so a relay process sends the
 * requests. The relay starts on demand, and runs until close() or until this process exits.
 */
export class SocketTable {
  readonly #pendingRequests: PendingRequest[] = [];
  #relay: ChildProcess | undefined;
  #unparsedBytes: Buffer = Buffer.alloc(0);

  /**
   * Lists the sockets that match a sock_diag request. `namespacePath` is a file such as `/proc/PID/ns/net`.
   * Rejects with the errno's name as `code`.
   */
  async list(request: Uint8Array, namespacePath = ''): Promise<KernelSocket[]> {
    return (await this.#send(request, namespacePath)).map((result) => {
      if (typeof result === 'number') throw kernelError(result);
      return result;
    });
  }

  /** Returns one entry for each `tcpLookupRequest`: undefined if the connection no longer exists. */
  async lookUp(requests: readonly Uint8Array[], namespacePath = ''): Promise<(KernelSocket | undefined)[]> {
    const results: Result[] = [];
    for (let start = 0; start < requests.length; start += lookupsPerRequestMax) {
      results.push(
        ...(await this.#send(
          Buffer.concat(requests.slice(start, start + lookupsPerRequestMax)),
          namespacePath,
        )),
      );
    }
    return results.map((result) =>
      typeof result !== 'number' && (result.state === 'connected' || result.state === 'connecting')
        ? result
        : undefined,
    );
  }

  close(reason = new Error('the socket table was closed')): void {
    this.#relay?.stdin?.destroy();
    this.#relay?.stdout?.destroy();
    this.#relay = undefined;
    this.#unparsedBytes = Buffer.alloc(0);
    for (const { reject } of this.#pendingRequests.splice(0)) reject(reason);
  }

  #send(messages: Uint8Array, namespacePath: string): Promise<Result[]> {
    return new Promise((resolve, reject) => {
      this.#relay ??= this.#startRelay();
      const { stdin } = this.#relay;
      const request = relayRequest(messages, namespacePath);
      // Requests of the same tick share one system call.
      if (stdin?.writableCorked === 0) {
        stdin.cork();
        process.nextTick(() => stdin.uncork());
      }
      stdin?.write(request);
      this.#pendingRequests.push({ results: [], resolve, reject });
    });
  }

  #startRelay(): ChildProcess {
    const relay = withAnonymousLauncher(relayPlan, ({ command, args, descriptors }) =>
      spawn(command, args, {
        argv0: relayName,
        cwd: '/',
        env: {},
        stdio: ['pipe', 'pipe', 'ignore', ...descriptors],
      }),
    );
    const onFailure = (error: Error) => {
      if (this.#relay === relay) this.close(error);
    };
    relay.on('exit', (code, signal) => onFailure(new Error(`${relayName} exited with ${signal ?? code}`)));
    for (const emitter of [relay, relay.stdin, relay.stdout]) emitter?.on('error', onFailure);
    relay.stdout?.on('data', (chunk: Buffer) => this.#parse(chunk));
    return relay;
  }

  #parse(chunk: Buffer): void {
    let remainingBytes =
      this.#unparsedBytes.length === 0 ? chunk : Buffer.concat([this.#unparsedBytes, chunk]);
    while (
      remainingBytes.length >= netlinkHeaderBytes &&
      remainingBytes.length >= remainingBytes.readUInt32LE(0)
    ) {
      const length = remainingBytes.readUInt32LE(0);
      this.#handleMessage(
        remainingBytes.readUInt16LE(4),
        remainingBytes.subarray(netlinkHeaderBytes, length),
      );
      remainingBytes = remainingBytes.subarray(length);
    }
    this.#unparsedBytes = remainingBytes;
  }

  #handleMessage(type: number, body: Buffer): void {
    const [request] = this.#pendingRequests;
    if (request === undefined) return;
    const { results, resolve, reject } = request;
    const status = body.readInt32LE(0);
    if (type === relayEndType) {
      this.#pendingRequests.shift();
      if (status < 0) reject(kernelError(status));
      else if (results.length > resultsMax) reject(new Error(`there are more than ${resultsMax} sockets`));
      else resolve(results);
    } else if (type === NLMSG.ERROR || type === NLMSG.DONE) {
      if (status < 0) results.push(status);
    } else if (results.length <= resultsMax) results.push(decodeSocket(body));
  }
}

function kernelError(status: number): Error {
  const code = getSystemErrorName(status);
  return Object.assign(new Error(`sock_diag: ${code}`), { code });
}
