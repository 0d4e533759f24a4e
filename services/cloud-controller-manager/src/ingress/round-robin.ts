/** Bounds memory use: when more Services are tracked, all round-robin positions are reset. */
const servicesMax = 10_000;

/** Spreads the Ingress requests for each Service evenly over its backends. */
export class RoundRobin {
  readonly #nextIndexes = new Map<string, number>();

  /** Returns the backend for the Service's next request. */
  next<T>(service: string, backends: readonly T[]): T | undefined {
    if (this.#nextIndexes.size >= servicesMax && !this.#nextIndexes.has(service)) this.#nextIndexes.clear();
    const index = (this.#nextIndexes.get(service) ?? 0) % Math.max(1, backends.length);
    this.#nextIndexes.set(service, index + 1);
    return backends[index];
  }
}
