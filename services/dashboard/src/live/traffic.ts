import type { MessageRecord } from '@kubelab/telemetry';
import type { TrafficFrame } from '../../page/src/model/flows.js';

const edgesMax = 2_000;
const kindsMax = 500;
const otherKind = '(other)';

/**
 * Counts the messages of all components by edge (sender and receiver) and kind. To keep frames small, the
 * browser gets each edge and kind name once, and afterwards only its number.
 */
export class Traffic {
  readonly #edges: (readonly [string, string])[] = [];
  readonly #kinds: string[] = [];
  readonly #edgeNumbers = new Map<string, number>();
  readonly #kindNumbers = new Map<string, number>();
  #counts = new Map<number, { messages: number; bytes: number }>();
  #sentNameCounts = { edges: 0, kinds: 0 };

  add(record: MessageRecord): void {
    const edge = this.#edgeNumber(record.from, record.to);
    if (edge === undefined) return;
    const kind = this.#kindNumber(normalizeKind(record.kind));
    const counterKey = edge * kindsMax + kind;
    const count = this.#counts.get(counterKey) ?? { messages: 0, bytes: 0 };
    count.messages += 1;
    count.bytes += record.bytes;
    this.#counts.set(counterKey, count);
  }

  /** Returns the counts since the last call, with the names that have not been sent yet. */
  takeFrame(): TrafficFrame {
    const flow: number[] = [];
    for (const [counterKey, { messages, bytes }] of this.#counts)
      flow.push(Math.floor(counterKey / kindsMax), counterKey % kindsMax, messages, bytes);
    this.#counts = new Map();
    const frame = { ...this.nameTables(this.#sentNameCounts), flow };
    this.#sentNameCounts = { edges: this.#edges.length, kinds: this.#kinds.length };
    return frame;
  }

  /** Returns the edge and kind names, starting at the numbers in `from`. */
  nameTables(from = { edges: 0, kinds: 0 }): Pick<TrafficFrame, 'edges' | 'kinds'> {
    return {
      edges: { first: from.edges, names: this.#edges.slice(from.edges) },
      kinds: { first: from.kinds, names: this.#kinds.slice(from.kinds) },
    };
  }

  #edgeNumber(from: string, to: string): number | undefined {
    const key = `${from}>${to}`;
    const existingNumber = this.#edgeNumbers.get(key);
    if (existingNumber !== undefined || this.#edges.length >= edgesMax) return existingNumber;
    this.#edgeNumbers.set(key, this.#edges.length);
    return this.#edges.push([from, to]) - 1;
  }

  #kindNumber(name: string): number {
    const existingNumber = this.#kindNumbers.get(name);
    if (existingNumber !== undefined) return existingNumber;
    if (this.#kinds.length >= kindsMax - 1 && name !== otherKind) return this.#kindNumber(otherKind);
    this.#kindNumbers.set(name, this.#kinds.length);
    return this.#kinds.push(name) - 1;
  }
}

/**
 * Removes object names, which keeps the number of kinds small: `GET
 * /api/v1/namespaces/default/pods/web` becomes `GET pods`.
 */
export function normalizeKind(kind: string): string {
  const [method = '', path = ''] = kind.split(' ', 2);
  if (!path.startsWith('/')) return kind.length > 60 ? kind.slice(0, 60) : kind;
  const parts =
    path
      .split('?')[0]
      ?.split('/')
      .filter((part) => part !== '') ?? [];
  const resourcePath = parts.slice(parts[0] === 'apis' ? 3 : 2);
  const [firstSegment = parts[0] ?? '/', , namespacedResource] = resourcePath;
  return `${method} ${firstSegment === 'namespaces' && namespacedResource !== undefined ? namespacedResource : firstSegment}`;
}
