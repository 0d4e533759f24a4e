import type { World } from '@kubelab/world';
import { type ApiHealth, failedApiKinds } from '../../page/src/model/api-health.js';
import type { SocketHandler } from './socket.adapter.js';
import { type ComponentState, isResponding } from './status-polls.js';

const checkIntervalMs = 500;

/**
 * Derives the health of the Kubernetes API from the components' states: `current` if it works, `cached` if
 * apiservers respond but only from their watch caches, and otherwise `unreachable`.
 */
export class ApiMonitor {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #getStates: () => readonly ComponentState[];
  /** When any instance of a kind was last ready. */
  readonly #lastReadyAtMs = new Map<string, number>();

  constructor(world: Pick<World, 'clock' | 'timers'>, states: () => readonly ComponentState[]) {
    this.#world = world;
    this.#getStates = states;
  }

  recordStatus({ component, ready }: ComponentState): void {
    if (ready) this.#lastReadyAtMs.set(component, this.#world.clock.nowMs());
  }

  health(): ApiHealth {
    const states = this.#getStates();
    const failedKinds = failedApiKinds(states);
    if (failedKinds.length === 0) return { state: 'current' };
    const asOfMs = Math.min(...failedKinds.map((kind) => this.#lastReadyAtMs.get(kind) ?? 0)) || undefined;
    const apiservers = states.filter(({ component }) => component === 'apiserver');
    return { state: apiservers.some(isResponding) ? 'cached' : 'unreachable', asOfMs };
  }

  /**
   * Pushes each change of the API's health to a browser. Uses a WebSocket, because requests that wait for the
   * API can occupy all of a browser's connections.
   */
  createSocketHandler(): SocketHandler {
    let timer: { cancel(): void } | undefined;
    let lastSentState = '';
    return {
      onOpen: (send) => {
        const sendIfChanged = () => {
          const health = this.health();
          if (health.state !== lastSentState && send(JSON.stringify(health))) lastSentState = health.state;
        };
        timer = this.#world.timers.setInterval(sendIfChanged, checkIntervalMs);
        sendIfChanged();
      },
      onMessage: () => undefined,
      onClose: () => timer?.cancel(),
    };
  }
}
