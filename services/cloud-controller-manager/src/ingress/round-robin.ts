/** Bounds memory use: when more Services are tracked, all round-robin positions are reset. */
const servicesMax = 10_000;

/** Spreads the Ingress requests for each Service evenly over its backends. */
export class RoundRobin {
  readonly #turns = new Map<string, number>();

  /** Returns the backends in the order in which the Service's next request tries them. */
  next<T>(service: string, backends: readonly T[]): T[] {
    if (this.#turns.size >= servicesMax && !this.#turns.has(service)) this.#turns.clear();
    const turn = (this.#turns.get(service) ?? 0) % Math.max(1, backends.length);
    this.#turns.set(service, turn + 1);
    return [...backends.slice(turn), ...backends.slice(0, turn)];
  }
}
