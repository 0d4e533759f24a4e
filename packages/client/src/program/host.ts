// Runs an external program, such as the real kube-scheduler, in place of a kubelab component. "The host" is
// this process, which starts the program and forwards its API requests.

import { basename } from 'node:path';
import { printable } from '@kubelab/telemetry';
import type { TlsMaterial } from '@kubelab/world';
import type { ApiRequest, ApiTransport } from '../transport.js';
import { startChild } from './child.adapter.js';
import { serveGateway } from './gateway.adapter.js';
import { InferredTraces } from './inferred-traces.js';
import { ObservedLease, type ObservedLeaseOptions } from './observed-lease.js';

/** A program that fails at its start usually does so within this time. */
const startupGraceMs = 1_000;
/**
 * A program that is not an upstream Kubernetes binary and makes no API request counts as ready after this
 * time.
 */
const readyWithoutRequestsMs = 5_000;
/** The number of output lines kept to explain the program's exit, and the maximum length of each. */
const lastLinesMax = 8;
const lastLineLengthMax = 220;
/**
 * The delay before the program's exit counts as a failure. A signal to the process group may end the program
 * before this process has begun to stop.
 */
const exitGraceMs = 100;

/**
 * An external program, such as the real kube-scheduler, that replaces kubelab's scheduler or
 * controller-manager.
 */
export interface ProgramConfig {
  readonly path: string;
  /** The user's arguments. `$(KUBECONFIG)` in them stands for the path of the kubeconfig. */
  readonly args: readonly string[];
  /** The absolute path of the working directory. The kubeconfig is written there. */
  readonly directory: string;
  /**
   * If the program exits before it is ready, the host stays up for this long so that `program.failure` can be
   * read. Default: 0.
   */
  readonly failureMs?: number;
}

export interface HostOptions extends ObservedLeaseOptions {
  readonly program: ProgramConfig;
  readonly tls: TlsMaterial;
  /** Default flags for an upstream Kubernetes binary. The user's arguments override them. */
  readonly kubernetesFlags: Readonly<Record<string, string>>;
}

/** A handle to the running program, from which the component reports its role, readiness and failure. */
export interface HostedProgram {
  readonly program: {
    readonly name: string;
    readonly pid: number;
    memoryBytes(): number;
    failure(): string | undefined;
  };
  /** Resolves with the program's last output if the program exits unexpectedly. */
  readonly failed: Promise<Error>;
  role(): string;
  ready(): boolean;
  stop(): Promise<void>;
}

export const programKubeconfigPath = ({ directory }: ProgramConfig): string => `${directory}/kubeconfig`;

/**
 * Whether the program is an upstream Kubernetes binary. Its file name then starts with the name of its Lease,
 * as in `kube-scheduler-1.34`.
 */
export const isKubernetesProgram = ({ path }: ProgramConfig, lease: string): boolean =>
  basename(path).startsWith(lease);

/**
 * Returns the default flags, if the program is an upstream Kubernetes binary, followed by the user's
 * arguments.
 */
export function buildProgramArgs(
  options: Pick<HostOptions, 'program' | 'lease' | 'kubernetesFlags'>,
): string[] {
  const { program, lease, kubernetesFlags } = options;
  const kubeconfig = programKubeconfigPath(program);
  const programArgs = program.args.map((argument) => argument.replaceAll('$(KUBECONFIG)', () => kubeconfig));
  if (!isKubernetesProgram(program, lease)) return programArgs;
  const userFlags = new Set(programArgs.map((argument) => argument.split('=')[0]));
  // By default Kubernetes' programs listen on a fixed port of all addresses, so instances would collide.
  const defaultFlags = { kubeconfig, 'secure-port': '0', 'bind-address': '127.0.0.1', ...kubernetesFlags };
  const missingFlags = Object.entries(defaultFlags).filter(([flag]) => !userFlags.has(`--${flag}`));
  return [...missingFlags.map(([flag, value]) => `--${flag}=${value}`), ...programArgs];
}

/**
 * Runs an external program and logs its output. The program's kubeconfig points to a local gateway, which
 * forwards requests to `transport`.
 */
export async function hostProgram(options: HostOptions): Promise<HostedProgram> {
  const { world, telemetry, program, tls } = options;
  const { log } = telemetry;
  const name = basename(program.path);
  const lease = new ObservedLease(options);
  const traces = new InferredTraces(telemetry.tracer, world.clock, name);
  const { transport, calls } = observeTransport(options.transport, lease, traces);
  // The program authenticates to the gateway with this random 43-character bearer token.
  const token = world.random.id(43);
  const gateway = await serveGateway({ transport, tls, log, token });
  await world.disk.makeDirectory(program.directory, { private: true });
  const kubeconfig = kubeconfigText({ server: gateway.url, caPem: tls.caPem, token });
  await world.disk.writeFileAtomic(programKubeconfigPath(program), kubeconfig, { mode: 0o600 });
  const lastLines: string[] = [];
  const onOutput = (line: string) => {
    // Skips stack frames, which would push the error message out of the buffer.
    if (!/^\s+at /.test(line)) lastLines.push(printable(line.slice(0, lastLineLengthMax)));
    if (lastLines.length > lastLinesMax) lastLines.shift();
    log[logLevelOf(line)]({ program: name }, line);
  };
  const args = buildProgramArgs(options);
  const child = await startChild({
    ...program,
    args,
    env: { KUBECONFIG: programKubeconfigPath(program) },
    onOutput,
  });
  if (child.pid > 0) log.info({ program: name, pid: child.pid }, 'the program has started');
  const startedAtMs = world.clock.monotonicMs();
  let [isStopping, wasReady] = [false, false];
  let failure: string | undefined;
  const failed = new Promise<Error>((resolve) => {
    void child.exited.then(async (exitReason) => {
      const message = [`${program.path} ${exitReason}`, ...lastLines].join('\n');
      failure = message;
      lease.stop();
      await world.timers.sleep(exitGraceMs + (wasReady ? 0 : (program.failureMs ?? 0)));
      if (isStopping) return;
      // Replaces the stack, because the host's stack is irrelevant to the program's error.
      resolve(Object.assign(new Error(message), { stack: message }));
    });
  });
  const isCustomProgram = !isKubernetesProgram(program, options.lease);
  return {
    program: { name, pid: child.pid, memoryBytes: child.memoryBytes, failure: () => failure },
    failed,
    role: () => lease.role,
    ready: () => {
      const ageMs = world.clock.monotonicMs() - startedAtMs;
      if (isStopping || failure !== undefined || ageMs < startupGraceMs) return false;
      wasReady =
        calls.anySucceeded ||
        (isCustomProgram && !calls.anySent && ageMs >= readyWithoutRequestsMs) ||
        wasReady;
      return wasReady;
    },
    stop: async () => {
      isStopping = true;
      options.transport.stopReconnecting?.();
      await child.stop();
      gateway.close();
    },
  };
}

/**
 * Returns a transport that passes responses to `lease`, to track leadership, and watch events to `traces`, to
 * infer trace context.
 */
function observeTransport(innerTransport: ApiTransport, lease: ObservedLease, traces: InferredTraces) {
  const calls = { anySent: false, anySucceeded: false };
  const prepareRequest = (request: ApiRequest): ApiRequest => {
    calls.anySent = true;
    return { ...request, headers: preferJson(request), trace: request.trace ?? traces.traceFor(request) };
  };
  const transport: ApiTransport = {
    request: async (request) => {
      const response = await innerTransport.request(prepareRequest(request));
      calls.anySucceeded ||= response.code < 400;
      return lease.observe(request, response);
    },
    stream: async (request) => {
      const stream = await innerTransport.stream(prepareRequest(request));
      calls.anySucceeded ||= stream.code < 400;
      const isJson = stream.headers['content-type'] === 'application/json';
      const observeChunks = async function* () {
        for await (const chunk of stream) {
          if (isJson) traces.recordWatchChunk(request.path, chunk.bytes, chunk.trace);
          yield chunk;
        }
      };
      return { ...stream, [Symbol.asyncIterator]: observeChunks };
    },
    close: () => innerTransport.close(),
  };
  return { transport, calls };
}

/**
 * Drops protobuf from the Accept header, so that the host can read Leases, events and messages in transit.
 * ControllerRevisions are exempt: kube-controller-manager needs their data exactly as Go encodes it, which
 * only protobuf preserves.
 */
function preferJson({ path, headers = {} }: ApiRequest): NonNullable<ApiRequest['headers']> {
  if (path.startsWith('/apis/apps/') && path.includes('/controllerrevisions')) return headers;
  const nonProtobufTypes = String(headers.accept ?? '')
    .split(',')
    .filter((type) => type !== '' && !type.includes('vnd.kubernetes.protobuf'));
  return nonProtobufTypes.length === 0 ? headers : { ...headers, accept: nonProtobufTypes.join(',') };
}

/** The klog lines of Kubernetes binaries begin with their level and the date: `E0102 15:04:05`. */
function logLevelOf(line: string): 'info' | 'warn' | 'error' {
  const level = /^([WEF])\d{4} /.exec(line)?.[1];
  if (level === undefined) return 'info';
  return level === 'W' ? 'warn' : 'error';
}

/** Writes the kubeconfig as JSON, so that a script can read it without a YAML parser. */
function kubeconfigText({ server, caPem, token }: Readonly<Record<'server' | 'caPem' | 'token', string>>) {
  const name = 'kubelab';
  const cluster = { server, 'certificate-authority-data': Buffer.from(caPem).toString('base64') };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}
