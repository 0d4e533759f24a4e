import { isReadOnlyMethod, parseCall, type SocketHandler } from '@kubelab/dashboard';
import type { OpenStream, PageRequest } from '@kubelab/dashboard/tab';
import { waitForAbort } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { TabError } from '../run/inputs.js';
import type { Player } from '../run/player.js';
import { type Replier, replyJson, replyToRead, splitUrl } from '../run/replies.js';
import type { SimulationRun } from '../run/run.js';
import type { Viewer } from './viewer.js';

/**
 * Routes the dashboard's requests in a browser tab. Reads go to the `Viewer`, which does not affect the
 * simulation. Writes are logged as inputs of the run, so that they can be replayed.
 */

const dashboardPrefix = '/dashboard/';

/**
 * The abort reason of requests and sockets when the dashboard reloads. Streams inside the simulation stay
 * open in that case.
 */
export const reloadReason = new TabError('The page was reloaded.');

/** A simulation run, the player that advances its time, and the viewer that serves reads. */
export interface ActiveRun {
  readonly run: SimulationRun;
  readonly player: Player;
  readonly viewer: Viewer;
}

/** One request or socket of the dashboard. */
export interface Exchange {
  readonly reply: Replier;
  /** Aborts when either side has closed the exchange. */
  readonly signal: AbortSignal;
  /** Receives the dashboard's messages on a socket. */
  receive?: (value: unknown) => Promise<void> | void;
}

export async function serveRequest(
  { run, player, viewer }: ActiveRun,
  request: PageRequest,
  { reply, signal }: Exchange,
): Promise<void> {
  const { path } = splitUrl(request.url);
  if (!path.startsWith(dashboardPrefix)) {
    if (request.method === 'GET') return replyToRead(reply, viewer.api, request, signal);
    await player.runExclusive(() => run.applyInput({ type: 'request', ...request }, reply));
    return;
  }
  const body: unknown = JSON.parse(request.body ?? '{}');
  const rpcCall = path === `${dashboardPrefix}call` ? parseCall(body) : undefined;
  if (rpcCall === undefined || isReadOnlyMethod(rpcCall.method))
    return replyJson(reply, () => viewer.handleRequest(path.slice(dashboardPrefix.length), body));
  await player.runExclusive(() =>
    run.applyInput({ type: 'call', ...rpcCall, head: propertiesOf(rpcCall.head) }, reply),
  );
}

export async function serveSocket(activeRun: ActiveRun, url: string, exchange: Exchange): Promise<void> {
  const { api, live } = activeRun.viewer;
  const { path, query } = splitUrl(url);
  const { component = '', method = '', watch, 'kubelab.accept': accept = 'application/json' } = query;
  if (watch === 'true')
    return replyToRead(exchange.reply, api, { method: 'GET', url, headers: { accept } }, exchange.signal);
  if (path !== `${dashboardPrefix}live` && path !== `${dashboardPrefix}stream`)
    throw new TabError("Simulated pods have no terminal. Use 'kubectl exec POD -- COMMAND'.");
  exchange.reply({ type: 'head', status: 200 });
  if (path === `${dashboardPrefix}live`) attachHandler(live.createLiveHandler(), exchange);
  else if (isReadOnlyMethod(method)) attachHandler(live.relay(component, method), exchange);
  else
    exchange.receive = (head) =>
      serveRecordedStream(activeRun, { component, method, head: propertiesOf(head) }, exchange);
}

function attachHandler(handler: SocketHandler, exchange: Exchange): void {
  const send = (text: string) => {
    exchange.reply({ type: 'data', text });
    return true;
  };
  exchange.receive = (value) => handler.onMessage(value);
  exchange.signal.addEventListener('abort', () => handler.onClose());
  handler.onOpen(send, () => exchange.reply({ type: 'end' }));
}

/** Serves a streaming RPC that changes the cluster. Opening and closing the stream are logged as inputs. */
async function serveRecordedStream(
  { run, player }: ActiveRun,
  stream: OpenStream,
  { reply, signal }: Exchange,
): Promise<void> {
  const id = await player.runExclusive(
    () => run.user.attach(stream, reply) ?? run.applyInput({ type: 'stream', ...stream }, reply),
  );
  await waitForAbort(signal);
  if (signal.reason === reloadReason) return;
  await player.runExclusive(async () => {
    if (run.user.isRunning(id)) await run.applyInput({ type: 'cancel', of: id });
  });
}
