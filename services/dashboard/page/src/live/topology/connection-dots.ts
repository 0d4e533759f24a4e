import type { Connection } from '@kubelab/telemetry/connections';
import { animationNowMs, clockSpeed } from '../../cluster-clock.js';
import type { ConnectionRoute } from '../../model/connection-routes.js';
import { buildTrack, computePointOnTrack, type Track } from '../../model/track.js';
import { onNextFrame } from './frames.js';

/** The maximum number of dots that move at the same time. */
const dotsMax = 120;
/** The server reports connections in batches. At most this many of each batch are animated. */
const connectionsPerReportMax = 7;
/** The start times of dots that are added together are staggered over this period. */
const staggerMs = 100;
const pixelsPerMs = 0.55;
const travelMs = { min: 700, max: 1_800 };

interface Dot {
  readonly element: HTMLElement;
  readonly track: Track;
  readonly startMs: number;
}

/**
 * In the topology diagram, moves a dot along the route of each new connection to a Service, at the speed of
 * the cluster's clock. Clicking a dot opens its connection.
 */
export class ConnectionDots {
  readonly #parent: HTMLElement;
  readonly #onOpen: (connection: Connection) => void;
  readonly #dots = new Set<Dot>();
  readonly #unsubscribeClock: () => void;

  constructor(parent: HTMLElement, onOpen: (connection: Connection) => void) {
    this.#parent = parent;
    this.#onOpen = onOpen;
    this.#unsubscribeClock = clockSpeed.subscribe(() => this.#animate());
  }

  add(
    connections: readonly Connection[],
    routesOf: (connection: Connection) => readonly ConnectionRoute[],
  ): void {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const sample = connections.slice(-connectionsPerReportMax);
    for (const [index, connection] of sample.entries())
      for (const { route, isFailed } of routesOf(connection).slice(0, dotsMax - this.#dots.size)) {
        const element = this.#parent.appendChild(document.createElement('span'));
        element.className = `way-dot ${isFailed ? 'way-failed' : 'way-good'}`;
        element.addEventListener('pointerdown', () => this.#onOpen(connection));
        const startMs = animationNowMs() + (index / sample.length) * staggerMs;
        this.#dots.add({ element, track: buildTrack(route), startMs });
      }
    this.#animate();
  }

  stop(): void {
    this.#unsubscribeClock();
    this.#dots.clear();
    this.#parent.replaceChildren();
  }

  #animate(): void {
    if (this.#dots.size > 0) onNextFrame(this.#draw);
  }

  readonly #draw = (): void => {
    const [nowMs, point] = [animationNowMs(), { x: 0, y: 0 }];
    for (const dot of this.#dots) {
      const { element, track, startMs } = dot;
      const progress =
        (nowMs - startMs) / Math.min(travelMs.max, Math.max(travelMs.min, track.length / pixelsPerMs));
      computePointOnTrack(
        track,
        { distance: progress * track.length, isReversed: false, sideOffset: 0 },
        point,
      );
      element.style.transform = `translate(${point.x}px, ${point.y}px)`;
      if (progress >= 1 && this.#dots.delete(dot)) element.remove();
    }
    if (clockSpeed.peek() > 0) this.#animate();
  };
}
