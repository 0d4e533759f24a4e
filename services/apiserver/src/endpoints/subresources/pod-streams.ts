import { type Pod, podKind, statusErrors } from '@kubelab/api';
import { noBytes, type WireContext, WireError } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import { kubeletPodRef } from '../../kubelets/open.js';
import type { ApiReply, RequestedStreams } from '../../request/contract.js';
import { readBoolean } from '../../request/request-info.js';
import { InputDrain } from '../../streaming/input-drain.js';
import { textReply } from '../negotiate.js';
import type { ObjectCall } from '../objects.js';
import { dialKubelet, resolveContainerName } from './pods.js';

/**
 * The maximum number of ports per port-forward request. Each port uses two of the WebSocket protocol's 255
 * channels.
 */
const portsMax = 100;
/** How long a command or a forwarded connection may process its input after the client has disconnected. */
const drainTimeoutsMs = { command: 30_000, connection: 5_000 };

/**
 * GET (WebSocket) and POST (SPDY) of pods/NAME/exec and /attach: finds the container and
 * connects to the pod's kubelet.
 */
export async function serveExecOrAttach(
  request: ObjectCall,
  context: WireContext,
  tls: TlsMaterial,
): Promise<ApiReply> {
  const { call, apiObjects, namespace, name, subresource } = request;
  const pod = (await apiObjects.get({ kind: podKind, namespace, name })) as Pod;
  const container = resolveContainerName(pod, call.query.container?.[0]);
  const isEnabled = (parameter: string) => readBoolean(call.query, parameter);
  const tty = isEnabled('tty');
  // A TTY merges stderr into stdout, so a request for a separate stderr stream is ignored.
  const requestedStreams: RequestedStreams = {
    stdin: isEnabled('stdin'),
    stdout: isEnabled('stdout'),
    stderr: isEnabled('stderr') && !tty,
    tty,
  };
  const command = call.query.command ?? [];
  if (subresource === 'exec' && command.length === 0)
    throw statusErrors.badRequest('you must specify at least 1 command for the container');
  if (!requestedStreams.stdin && !requestedStreams.stdout && !requestedStreams.stderr)
    throw statusErrors.badRequest('you must specify at least 1 of stdin, stdout, stderr');
  assertUpgradable(request);
  const { kubelet, drain } = await dialWithDrain(request, pod, context, tls);
  const type = subresource === 'exec' ? 'exec' : 'attach';
  const stream = kubelet.openCommand(type, {
    container,
    command,
    ...kubeletPodRef(pod),
    ...requestedStreams,
  });
  const close = () => drain.endInput();
  try {
    const firstMessage = await stream[Symbol.asyncIterator]().next();
    if (firstMessage.done === true)
      throw new WireError('internal', 'the kubelet closed the stream without a response');
  } catch (error) {
    close();
    if (!(error instanceof WireError)) throw error;
    if (error.code === 'unavailable' || error.code === 'internal')
      throw statusErrors.internal(`error dialing backend: ${error.message}`);
    // Plain text, because kubectl puts "unable to upgrade connection" before the response body.
    return textReply(error.code === 'notFound' ? 404 : 500, error.message);
  }
  // A terminal hangs up when its client disconnects.
  if (requestedStreams.stdin && !tty) drain.add(stream, drainTimeoutsMs.command);
  return { ...switchingProtocols, upgrade: { type: 'command', requestedStreams, stream, close } };
}

/** pods/NAME/portforward: opens a separate stream to the pod's kubelet for each connection. */
export async function servePortForward(
  request: ObjectCall,
  context: WireContext,
  tls: TlsMaterial,
): Promise<ApiReply> {
  const { call, apiObjects, namespace, name } = request;
  const pod = (await apiObjects.get({ kind: podKind, namespace, name })) as Pod;
  const ports = (call.query.ports ?? []).flatMap((text) => text.split(',').map(Number));
  if (ports.length > portsMax || ports.some((port) => !Number.isInteger(port) || port < 1 || port > 65_535))
    throw statusErrors.badRequest(`ports: at most ${portsMax}, each from 1 to 65535`);
  assertUpgradable(request);
  const { kubelet, drain } = await dialWithDrain(request, pod, context, tls);
  const dial = (port: number) =>
    drain.add(kubelet.forwardPort(kubeletPodRef(pod), port), drainTimeoutsMs.connection);
  const close = () => drain.endInput();
  return { ...switchingProtocols, upgrade: { type: 'portForward', ports, dial, close } };
}

async function dialWithDrain(
  { apiObjects, call }: ObjectCall,
  pod: Pod,
  context: WireContext,
  tls: TlsMaterial,
) {
  const drain = new InputDrain(context.world.timers, call.signal);
  const { signal } = drain;
  const kubelet = await dialKubelet({ apiObjects, call: { signal, trace: call.trace } }, pod, context, tls);
  if (signal.aborted) kubelet.close();
  else signal.addEventListener('abort', () => kubelet.close(), { once: true });
  return { kubelet, drain };
}

const switchingProtocols = { code: 101, headers: {}, body: noBytes };

function assertUpgradable({ call }: ObjectCall): void {
  if (call.upgrade === undefined || call.upgrade === 'other')
    throw statusErrors.badRequest('Upgrade request required');
}
