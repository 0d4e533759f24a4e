import { type ClusterWorker, openWorker } from './cluster-worker.js';
import type { FromWorker, Site } from './protocol.js';

/** The workers that a page leaves to its next load. */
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
 * The worker that the dashboard shows, and spares that wait at earlier times of the same run. A running
 * cluster cannot be copied, so a rewind continues from a spare.
 */
export class Workers {
  active: ClusterWorker;
  readonly #open: (name?: string) => ClusterWorker;
  readonly #failed = new WeakSet<ClusterWorker>();
  #spares: Spare[];

  constructor(url: string, receive: (message: FromWorker) => void, handover: Handover | undefined) {
    // A spare worker sends a message only to report its failure. A rewind then starts from the beginning.
    const route = (message: FromWorker, from: ClusterWorker) =>
      from === this.active ? receive(message) : this.#failed.add(from);
    this.#open = (name) => openWorker(url, route, name);
    this.active = this.#open(handover?.active);
    this.#spares = (handover?.spares ?? []).map(({ name, atMs }) => ({
      worker: this.#open(name),
      atMs,
      isInherited: true,
    }));
  }

  /** Sends a spare to each of these times of the moment's run. */
  trail(site: Site, moment: string, timesMs: readonly number[]): void {
    const placed = timesMs.map((atMs) => {
      const spare = this.#takeSpare(atMs);
      const worker = spare?.worker ?? this.#open();
      if (spare?.atMs !== atMs || spare.isInherited) worker.post({ type: 'trail', site, moment, atMs });
      return { worker, atMs };
    });
    for (const { worker } of this.#spares) worker.end();
    this.#spares = placed;
  }

  /** Replaces the active worker by the one that has the least to replay to reach this time. */
  rewind(toMs: number): void {
    this.active.end();
    const spare = this.#takeSpare(toMs)?.worker;
    if (spare !== undefined && !this.#failed.has(spare)) this.active = spare;
    else {
      spare?.end();
      this.active = this.#open();
    }
  }

  handover(): Handover {
    const spares = this.#spares.map(({ worker, atMs }) => ({ name: worker.name, atMs }));
    return { active: this.active.name, spares };
  }

  /** Removes and returns the latest spare that is not beyond this time. */
  #takeSpare(timeMs: number): Spare | undefined {
    const spare = this.#spares.toSorted((a, b) => b.atMs - a.atMs).find(({ atMs }) => atMs <= timeMs);
    this.#spares = this.#spares.filter((other) => other !== spare);
    return spare;
  }
}
