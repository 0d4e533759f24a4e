import type { WireContext } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';
import type { ComponentClients } from '../component-clients.js';
import { ApiMonitor } from './api-monitor.js';
import { MessageFeed, type Pacing } from './message-feed.js';
import { relay } from './relay.js';
import type { RestartCounts } from './restart-counts.js';
import type { SocketHandler } from './socket.adapter.js';
import { type ComponentState, pollStatus } from './status-polls.js';
import { Viewers } from './viewers.js';

/**
 * The dashboard's live data. Streams from the components are open only while a browser is connected.
 * Component states are polled even without a browser, though less often, so that restarts are counted.
 */
export interface LiveData {
  states(): readonly ComponentState[];
  /** Call on any user request. Keeps the status polls at their fast rate. */
  markInUse(): void;
  /** Returns the handler of the WebSocket on which a browser receives all live data. */
  createLiveHandler(): SocketHandler;
  /** Returns the handler of the WebSocket that tells any signed-in user whether the API works. */
  createHealthHandler(): SocketHandler;
  /**
   * Forwards a component's RPC stream to a browser, one message per frame. The browser's first frame contains
   * the request parameters.
   */
  relay(component: string, method: string, user?: Identity): SocketHandler;
  readonly getMessageDetails: MessageFeed['getDetails'];
  stop(): void;
}

/** `disconnectFrom` is called with a component that should get no more API requests. */
export function createLiveData(
  context: WireContext,
  clients: ComponentClients,
  disconnectFrom: (name: string) => void,
  pacing?: Pacing,
  restartCounts?: RestartCounts,
): LiveData {
  const feed = new MessageFeed(context, clients, pacing);
  const viewers = new Viewers(context, clients, feed, () => statusPolls.states());
  const apiMonitor: ApiMonitor = new ApiMonitor(context.world, () => statusPolls.states());
  const statusPolls = pollStatus(
    context,
    clients,
    {
      onChange: () => viewers.statesChanged(),
      onResponse: (state, previousState) => {
        apiMonitor.recordStatus(state);
        // An apiserver that is cut off from etcd would keep its watches open without sending events.
        const hasLostEtcd = state.component === 'apiserver' && previousState.ready && !state.ready;
        if (hasLostEtcd && apiMonitor.health().state === 'current') disconnectFrom(state.name);
      },
      onUnresponsive: disconnectFrom,
    },
    restartCounts,
  );
  return {
    states: () => statusPolls.states(),
    markInUse: () => statusPolls.markInUse(),
    createLiveHandler: () => viewers.createSocketHandler(),
    createHealthHandler: () => apiMonitor.createSocketHandler(),
    relay: (component, method, user) => relay(clients, component, method, user),
    getMessageDetails: (messageRef) => feed.getDetails(messageRef),
    stop: () => {
      statusPolls.stop();
      viewers.stop();
    },
  };
}
