import t from 'tap';
import { computeHeapGrowth, type HeapSnapshot, sumBytesByRetainer } from '../src/memory/heap-census.js';

const strings = ['', 'Cache', 'Map', '#entries', 'table'];

/**
 * Builds a V8 heap snapshot with the path root -> Cache -> Map (field `#entries`) -> table. The root also has
 * a weak edge to the table, which must be ignored.
 */
function buildSnapshot(tableBytes: number): HeapSnapshot {
  const meta = {
    node_fields: ['type', 'name', 'self_size', 'edge_count'],
    node_types: [['hidden', 'object']],
    edge_fields: ['type', 'name_or_index', 'to_node'],
    edge_types: [['internal', 'property', 'weak']],
  } as const;
  // The root, Cache, Map and table, with the columns of `node_fields`. Names are indexes into `strings`.
  const nodes = [
    [0, 0, 0, 2],
    [1, 1, 16, 1],
    [1, 2, 32, 1],
    [0, 0, tableBytes, 0],
  ];
  // The columns are those of `edge_fields`. `to_node` is the target's offset: 4 times its node index.
  const edges = [
    [2, 0, 12],
    [0, 0, 4],
    [1, 3, 8],
    [0, 4, 12],
  ];
  return { snapshot: { meta }, nodes: nodes.flat(), edges: edges.flat(), strings };
}

t.test('growth is attributed to the field that retains it', async (t) => {
  t.strictSame(
    computeHeapGrowth(sumBytesByRetainer(buildSnapshot(1_000)), sumBytesByRetainer(buildSnapshot(101_000))),
    {
      beforeBytes: 1_048,
      afterBytes: 101_048,
      retainers: [{ name: 'Cache.#entries', growthBytes: 100_000 }],
    },
  );
});
