/**
 * A summary of a V8 heap snapshot, used to locate memory leaks: the number of bytes held by each retainer. A
 * retainer is named after the last class fields or closure variables on the shortest path from the root, such
 * as `WatchCache.#window > EventWindow.#events`. Each object is counted once.
 */
type Census = ReadonlyMap<string, number>;

/** V8's format: nodes and edges are flat tables, and each node owns the next `edge_count` edges. */
export interface HeapSnapshot {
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

export interface HeapGrowth {
  readonly beforeBytes: number;
  readonly afterBytes: number;
  /** The retainers that grew most, largest growth first. */
  readonly retainers: readonly { readonly name: string; readonly growthBytes: number }[];
}

const retainersMax = 8;
const growthBytesMin = 32 * 1024;
const pathLengthMax = 3;
/** The fields of these classes do not identify a place in the source code. */
const genericClassPattern = /^(\{|(global|Object|Array|Map|Set|Buffer|Uint8Array)$)/;

export function computeHeapGrowth(before: Census, after: Census): HeapGrowth {
  const sumBytes = (census: Census) => [...census.values()].reduce((sum, bytes) => sum + bytes, 0);
  const retainers = [...after]
    .map(([name, bytes]) => ({ name, growthBytes: bytes - (before.get(name) ?? 0) }))
    .filter(({ growthBytes }) => growthBytes >= growthBytesMin)
    .sort((a, b) => b.growthBytes - a.growthBytes);
  return {
    beforeBytes: sumBytes(before),
    afterBytes: sumBytes(after),
    retainers: retainers.slice(0, retainersMax),
  };
}

export function sumBytesByRetainer(snapshot: HeapSnapshot): Census {
  const graph = new HeapGraph(snapshot);
  const census = new Map<string, number>();
  // A breadth-first search: the loop also visits the entries that it adds.
  const pathsByNode = new Map<number, readonly string[]>([[0, []]]);
  for (const [node, path] of pathsByNode) {
    const retainer = graph.typeOf(node) === 'code' ? '(compiled code)' : path.join(' > ') || '(runtime)';
    census.set(retainer, (census.get(retainer) ?? 0) + graph.bytesOf(node));
    graph.forEachEdge(node, (type, name, target) => {
      if (type === 'weak' || pathsByNode.has(target)) return;
      const pathSegment = type === 'context' ? name : type === 'property' && graph.fieldName(node, name);
      pathsByNode.set(
        target,
        pathSegment && !path.includes(pathSegment) ? [...path, pathSegment].slice(-pathLengthMax) : path,
      );
    });
  }
  return census;
}

class HeapGraph {
  readonly #data: HeapSnapshot;
  readonly #nodeFields: readonly string[];
  readonly #fieldsPerEdge: number;
  /** The position of each node's first edge, followed by the end of the table. */
  readonly #edgeOffsets: number[] = [0];

  constructor(data: HeapSnapshot) {
    this.#data = data;
    this.#nodeFields = data.snapshot.meta.node_fields;
    this.#fieldsPerEdge = data.snapshot.meta.edge_fields.length;
    let position = 0;
    for (let node = 0; node < data.nodes.length / this.#nodeFields.length; node += 1) {
      position += this.#readNodeField(node, 'edge_count') * this.#fieldsPerEdge;
      this.#edgeOffsets.push(position);
    }
  }

  typeOf(node: number): string {
    return this.#data.snapshot.meta.node_types[0][this.#readNodeField(node, 'type')] ?? '';
  }

  bytesOf(node: number): number {
    return this.#readNodeField(node, 'self_size');
  }

  /** Returns `Class.property`, or undefined if the node has no specific class. */
  fieldName(node: number, property: string): string | undefined {
    const className = this.#data.strings[this.#readNodeField(node, 'name')] ?? '';
    const isInstance = this.typeOf(node) === 'object' && !genericClassPattern.test(className);
    return isInstance ? `${className}.${property}` : undefined;
  }

  /** `name` is only meaningful for properties and context variables. */
  forEachEdge(node: number, visit: (type: string, name: string, target: number) => void): void {
    const { edges, strings, snapshot } = this.#data;
    const end = this.#edgeOffsets[node + 1] ?? 0;
    for (
      let edgeOffset = this.#edgeOffsets[node] ?? end;
      edgeOffset < end;
      edgeOffset += this.#fieldsPerEdge
    ) {
      const type = snapshot.meta.edge_types[0][edges[edgeOffset] ?? 0] ?? '';
      visit(
        type,
        strings[edges[edgeOffset + 1] ?? 0] ?? '',
        (edges[edgeOffset + 2] ?? 0) / this.#nodeFields.length,
      );
    }
  }

  #readNodeField(node: number, name: string): number {
    return this.#data.nodes[node * this.#nodeFields.length + this.#nodeFields.indexOf(name)] ?? 0;
  }
}
