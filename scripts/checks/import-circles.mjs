import { dirname, join } from 'node:path';

/**
 * Returns the groups of files that import each other in a cycle, even if only types are imported. `sources`
 * maps paths to texts. Imports of packages do not matter, because these have an order.
 */
export function importCircles(sources) {
  return circlesIn(new Map([...sources].map(([path, text]) => [path, importsOf(path, text, sources)])));
}

/** `imports` maps each file or folder to those that it imports. */
export function circlesIn(imports) {
  const circles = [];
  const order = new Map();
  const lowest = new Map();
  const open = [];
  // Tarjan's algorithm for strongly connected components.
  const visit = (path) => {
    order.set(path, order.size);
    lowest.set(path, order.get(path));
    open.push(path);
    for (const next of imports.get(path)) {
      if (!order.has(next)) visit(next);
      if (open.includes(next)) lowest.set(path, Math.min(lowest.get(path), lowest.get(next)));
    }
    if (lowest.get(path) !== order.get(path)) return;
    const group = open.splice(open.indexOf(path));
    if (group.length > 1) circles.push(group);
  };
  for (const path of imports.keys()) if (!order.has(path)) visit(path);
  return circles;
}

export function importsOf(path, text, sources) {
  return [...text.matchAll(/(?:from|import\(?)\s*'(\.{1,2}\/[^']+)\.js'/g)].flatMap(([, target]) => {
    const base = join(dirname(path), target);
    return [`${base}.ts`, `${base}.tsx`].filter((file) => sources.has(file));
  });
}
