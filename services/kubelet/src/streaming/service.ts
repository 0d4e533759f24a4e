import type { StreamHandler, WireService } from '@kubelab/wire';
import { noBytes, WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { type ContainerRuntime, type ContainerStatus, RuntimeError } from '../runtime/cri.js';
import { serveSession } from './session.js';

/**
 * The maximum number of concurrent exec and attach sessions, which each need a process, and of port-forward
 * connections, which need only a socket. Requests beyond the limit are rejected.
 */
const sessionsMax = { command: 512, connection: 8_192 };

export interface StreamingDependencies {
  readonly world: World;
  readonly runtime: ContainerRuntime;
}

/**
 * Handles `kubelet.exec`, `kubelet.attach` and `kubelet.portForward`. Only apiservers call them, after
 * they have authorized the user.
 */
export function createStreamingHandlers(
  dependencies: StreamingDependencies,
): NonNullable<WireService['stream']> {
  const { world, runtime } = dependencies;
  const exec: StreamHandler = async (stream, { head }) => {
    const request = parseSessionRequest(head);
    if (request.command.length === 0) throw new WireError('invalidArgument', 'no command was given');
    const { id } = await requireRunningContainer(runtime, request);
    const { command, tty } = request;
    await serveSession(world, stream, () => runtime.Exec(id, command, { tty }), request, 'command');
  };
  const attach: StreamHandler = async (stream, { head }) => {
    const request = parseSessionRequest(head);
    const { id } = await requireRunningContainer(runtime, request);
    await serveSession(world, stream, () => runtime.Attach(id, request), request, 'attachment');
  };
  const withSessionLimit = limitConcurrency('command', sessionsMax.command);
  return {
    'kubelet.exec': withSessionLimit(exec),
    'kubelet.attach': withSessionLimit(attach),
    'kubelet.portForward': limitConcurrency(
      'connection',
      sessionsMax.connection,
    )(createPortForwardHandler(runtime)),
  };
}

function limitConcurrency(streamType: string, max: number): (handler: StreamHandler) => StreamHandler {
  let activeStreams = 0;
  return (handler) => async (stream, request, context) => {
    if (activeStreams >= max)
      throw new WireError(
        'resourceExhausted',
        `this kubelet serves at most ${max} streams of this type (${streamType})`,
      );
    activeStreams += 1;
    try {
      await handler(stream, request, context);
    } finally {
      activeStreams -= 1;
    }
  };
}

interface SessionRequest {
  readonly uid: string;
  readonly container: string;
  readonly command: readonly string[];
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

function parseSessionRequest(head: unknown): SessionRequest {
  const { command } = propertiesOf(head);
  return {
    uid: String(propertiesOf(head).uid ?? ''),
    container: String(propertiesOf(head).container ?? ''),
    command: Array.isArray(command) ? command.map(String) : [],
    stdin: propertiesOf(head).stdin === true,
    stdout: propertiesOf(head).stdout === true,
    stderr: propertiesOf(head).stderr === true,
    tty: propertiesOf(head).tty === true,
  };
}

async function requireRunningContainer(
  runtime: ContainerRuntime,
  { uid, container }: SessionRequest,
): Promise<ContainerStatus> {
  const containerStatus = (await runtime.ListContainers(uid)).find(
    ({ name, state }) => name === container && state === 'CONTAINER_RUNNING',
  );
  if (containerStatus !== undefined) return containerStatus;
  throw new WireError('notFound', `container not found ("${container}")`);
}

/** Forwards one TCP connection. Supports half-closed connections. */
function createPortForwardHandler(runtime: ContainerRuntime): StreamHandler {
  return async (stream, { head }) => {
    const port = Number(propertiesOf(head).port);
    if (!Number.isInteger(port) || port < 1 || port > 65_535)
      throw new WireError('invalidArgument', `port: ${port} is not a valid port`);
    const connection = await runtime
      .PortForward(String(propertiesOf(head).uid ?? ''), port)
      .catch((error: unknown) => {
        if (!(error instanceof RuntimeError)) throw error;
        throw new WireError('failedPrecondition', error.message);
      });
    const close = () => connection.close();
    if (stream.signal.aborted) close();
    stream.signal.addEventListener('abort', close, { once: true });
    // Status 101 (Switching Protocols) confirms the connection to the apiserver.
    stream.send({ head: { code: 101 }, payload: noBytes });
    const forwardInput = async () => {
      try {
        for await (const { payload } of stream) if (payload.length > 0) await connection.write(payload);
      } catch (error) {
        // The client disconnected, so the connection is closed.
        if (!(error instanceof WireError)) throw error;
      }
      connection.end();
    };
    const inputDone = forwardInput();
    try {
      for await (const payload of connection.data) {
        if (!stream.send({ head: null, payload })) break;
        await stream.waitUntilWritable();
      }
      stream.end();
      await inputDone;
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
      throw new WireError('unavailable', error.message);
    } finally {
      connection.close();
    }
  };
}
