import { type ClusterWorker, openWorker } from './cluster-worker.js';
import type { FromWorker, WebsiteAssets } from './protocol.js';

/** The worker names that are saved before a page reload, so that the reloaded page can reconnect. */
export interface Handover {
  readonly active: string;
  readonly spares: readonly { readonly name: string; readonly atMs: number }[];
}

interface Spare {
  readonly worker: ClusterWorker;
  readonly atMs: number;
  /** The worker was started before a reload, and may have exited since. */
  readonly isInherited?: boolean;
}

/**
 * Manages the Web Workers of the in-browser cluster. The active worker runs the displayed cluster. Spare
 * workers replay the same run and pause at earlier times. A running cluster cannot be snapshotted, so a
 * rewind switches to a spare instead of replaying from the start.
 */
export class Workers {
  active: ClusterWorker;
  readonly #openWorker: (name?: string) => ClusterWorker;
  readonly #failedWorkers = new WeakSet<ClusterWorker>();
  #spares: Spare[];

  constructor(url: string, receive: (message: FromWorker) => void, handover: Handover | undefined) {
    // A spare worker sends a message only to report its failure. A rewind then starts from the beginning.
    const routeMessage = (message: FromWorker, sender: ClusterWorker) =>
      sender === this.active ? receive(message) : this.#failedWorkers.add(sender);
    this.#openWorker = (name) => openWorker(url, routeMessage, name);
    this.active = this.#openWorker(handover?.active);
    this.#spares = (handover?.spares ?? []).map(({ name, atMs }) => ({
      worker: this.#openWorker(name),
      atMs,
      isInherited: true,
    }));
  }

  /**
   * Has one spare worker pause at each of `timesMs`, and terminates unused spares. `moment` is the encoded
   * run to replay, and `site` contains the lab files that the run needs.
   */
  positionSpares(site: WebsiteAssets, moment: string, timesMs: readonly number[]): void {
    const newSpares = timesMs.map((atMs) => {
      const spare = this.#takeSpare(atMs);
      const worker = spare?.worker ?? this.#openWorker();
      // A 'trail' message tells the worker to replay up to `atMs` and pause there.
      if (spare?.atMs !== atMs || spare.isInherited) worker.post({ type: 'trail', site, moment, atMs });
      return { worker, atMs };
    });
    for (const { worker } of this.#spares) worker.terminate();
    this.#spares = newSpares;
  }

  /** Replaces the active worker with the closest spare at or before `toMs`, or with a new worker. */
  rewind(toMs: number): void {
    this.active.terminate();
    const spare = this.#takeSpare(toMs)?.worker;
    if (spare !== undefined && !this.#failedWorkers.has(spare)) this.active = spare;
    else {
      spare?.terminate();
      this.active = this.#openWorker();
    }
  }

  /** Replaces all workers with a new one, for another run. */
  restart(): void {
    for (const { worker } of this.#spares.splice(0)) worker.terminate();
    this.active.terminate();
    this.active = this.#openWorker();
  }

  createHandover(): Handover {
    const spares = this.#spares.map(({ worker, atMs }) => ({ name: worker.name, atMs }));
    return { active: this.active.name, spares };
  }

  /** Removes and returns the latest spare at or before `timeMs`. */
  #takeSpare(timeMs: number): Spare | undefined {
    const spare = this.#spares.toSorted((a, b) => b.atMs - a.atMs).find(({ atMs }) => atMs <= timeMs);
    this.#spares = this.#spares.filter((other) => other !== spare);
    return spare;
  }
}
