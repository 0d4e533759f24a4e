import type { WireContext } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';
import type { ComponentClients } from '../calls.js';
import { ApiMonitor } from './api-monitor.js';
import { MessageFeed } from './message-feed.js';
import { relay } from './relay.js';
import type { SocketHandler } from './socket.adapter.js';
import { type ComponentState, pollStatus } from './status-polls.js';
import { Viewers } from './viewers.js';

/**
 * The dashboard's live data. Streams are open only while a page is connected. The components' states are
 * always polled, but less often without a page, so that restarts are counted.
 */
export interface LiveData {
  states(): readonly ComponentState[];
  /** Returns current states, even if no page was connected for a while. */
  freshStates(): Promise<readonly ComponentState[]>;
  /** Called when the dashboard is used, even without live data. */
  used(): void;
  /** Connects the WebSocket on which a page receives all live data. */
  join(): SocketHandler;
  /** Connects the WebSocket that tells any signed-in user whether the API works. */
  joinApiHealth(): SocketHandler;
  /**
   * Forwards a component's stream, one head per frame. The page's first message is the head of the request.
   */
  relay(component: string, method: string, visitor?: Identity): SocketHandler;
  readonly openMessage: MessageFeed['open'];
  stop(): void;
}

/** `leave` is called with a component that should get no more API requests. */
export function createLiveData(
  context: WireContext,
  calls: ComponentClients,
  leave: (name: string) => void,
): LiveData {
  const feed = new MessageFeed(context, calls);
  const viewers = new Viewers(context, calls, feed, () => polls.states());
  const api: ApiMonitor = new ApiMonitor(context.world, () => polls.states());
  const polls = pollStatus(context, calls, {
    changed: () => viewers.statesChanged(),
    responded: (state, before) => {
      api.responded(state);
      // An apiserver that is cut off from etcd would keep its watches open without sending events.
      const hasLostEtcd = state.component === 'apiserver' && before.ready && !state.ready;
      if (hasLostEtcd && api.health().state === 'current') leave(state.name);
    },
    silent: leave,
  });
  return {
    states: () => polls.states(),
    freshStates: () => polls.fresh(),
    used: () => polls.used(),
    join: () => viewers.join(),
    joinApiHealth: () => api.join(),
    relay: (component, method, visitor) => relay(calls, component, method, visitor),
    openMessage: (wanted) => feed.open(wanted),
    stop: () => {
      polls.stop();
      viewers.stop();
    },
  };
}
