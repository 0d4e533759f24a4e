import { json } from 'node:stream/consumers';
import { getHeapSnapshot } from 'node:v8';

/**
 * Bytes by name. `WatchCache.#subscribers` is the storage of all collections in fields of that name, without
 * the objects in them. `all Promise` is the size of all objects of that class.
 */
export type Census = ReadonlyMap<string, number>;

/** V8's format: nodes and edges are flat tables, and each node owns the next `edge_count` edges. */
interface Snapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[]];
      readonly edge_fields: readonly string[];
      readonly edge_types: readonly [readonly string[]];
    };
  };
  readonly nodes: readonly number[];
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

/** The internal edges from a Map, Set, array or object to the storage of its entries. */
const storageEdges = new Set(['table', 'elements', 'properties']);
/** Other nodes, such as compiled code, grow as V8 optimizes the program. */
const countedTypes = new Set(['object', 'closure', 'native', 'string', 'concatenated string']);

/** Collects the garbage, and measures everything that is left in this process. */
export async function takeCensus(): Promise<Census> {
  const heap = new Heap((await json(getHeapSnapshot())) as Snapshot);
  const census = new Map<string, number>();
  const add = (name: string, bytes: number) => census.set(name, (census.get(name) ?? 0) + bytes);
  const storageBytes = new Float64Array(heap.size);
  for (let node = 0; node < heap.size; node += 1) {
    if (countedTypes.has(heap.typeOf(node))) add(`all ${heap.classOf(node)}`, heap.bytesOf(node));
    if (heap.typeOf(node) !== 'object') continue;
    heap.forEachEdge(node, (type, name, target) => {
      if (type !== 'internal' || !storageEdges.has(name)) return;
      storageBytes[node] = (storageBytes[node] ?? 0) + heap.bytesOf(target);
      add(`storage of all ${heap.classOf(node)}`, heap.bytesOf(target));
    });
  }
  for (let node = 0; node < heap.size; node += 1) {
    heap.forEachEdge(node, (type, name, target) => {
      const bytes = storageBytes[target] ?? 0;
      if (bytes === 0 || name === '__proto__') return;
      if (type === 'property') add(`${heap.classOf(node)}.${name}`, bytes);
      else if (type === 'context') add(`variable ${name}`, bytes);
    });
  }
  return census;
}

class Heap {
  /** The number of nodes. */
  readonly size: number;
  readonly #data: Snapshot;
  readonly #nodeFields: readonly string[];
  readonly #edgeWidth: number;
  /** The position of each node's first edge, followed by the end of the table. */
  readonly #firstEdges: Uint32Array;

  constructor(data: Snapshot) {
    this.#data = data;
    this.#nodeFields = data.snapshot.meta.node_fields;
    this.#edgeWidth = data.snapshot.meta.edge_fields.length;
    this.size = data.nodes.length / this.#nodeFields.length;
    this.#firstEdges = new Uint32Array(this.size + 1);
    let position = 0;
    for (let node = 0; node < this.size; node += 1) {
      position += this.#field(node, 'edge_count') * this.#edgeWidth;
      this.#firstEdges[node + 1] = position;
    }
  }

  typeOf(node: number): string {
    return this.#data.snapshot.meta.node_types[0][this.#field(node, 'type')] ?? '';
  }

  bytesOf(node: number): number {
    return this.#field(node, 'self_size');
  }

  classOf(node: number): string {
    const type = this.typeOf(node);
    if (type.endsWith('string')) return type;
    const name = this.#data.strings[this.#field(node, 'name')] ?? '';
    // Later versions of V8 append an identifier to contexts, and the first fields to plain objects.
    const general = name.startsWith('{') ? 'Object' : name.replace(/ \/ scope @\d+$/, '');
    return type === 'closure' ? `function ${general}` : general;
  }

  /** Visits the edges that have a name. */
  forEachEdge(node: number, visit: (type: string, name: string, target: number) => void): void {
    const { edges, strings, snapshot } = this.#data;
    const end = this.#firstEdges[node + 1] ?? 0;
    for (let at = this.#firstEdges[node] ?? end; at < end; at += this.#edgeWidth) {
      const type = snapshot.meta.edge_types[0][edges[at] ?? 0] ?? '';
      if (type === 'element' || type === 'hidden') continue;
      visit(type, strings[edges[at + 1] ?? 0] ?? '', (edges[at + 2] ?? 0) / this.#nodeFields.length);
    }
  }

  #field(node: number, name: string): number {
    return this.#data.nodes[node * this.#nodeFields.length + this.#nodeFields.indexOf(name)] ?? 0;
  }
}
