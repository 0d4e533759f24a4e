import { dirname, join } from 'node:path';

/**
 * Returns the groups of files that import each other in a cycle, even if only types are imported. `sources`
 * maps paths to texts. Imports of other workspaces are ignored, because rules.mjs already enforces an order
 * among workspaces.
 */
export function findImportCycles(sources) {
  return findCycles(new Map([...sources].map(([path, text]) => [path, importsOf(path, text, sources)])));
}

/** `imports` maps each file or folder to those that it imports. */
export function findCycles(imports) {
  const cycles = [];
  const visitOrder = new Map();
  const lowLink = new Map();
  const stack = [];
  // Tarjan's algorithm for strongly connected components.
  const visit = (path) => {
    visitOrder.set(path, visitOrder.size);
    lowLink.set(path, visitOrder.get(path));
    stack.push(path);
    for (const importedPath of imports.get(path)) {
      if (!visitOrder.has(importedPath)) visit(importedPath);
      if (stack.includes(importedPath))
        lowLink.set(path, Math.min(lowLink.get(path), lowLink.get(importedPath)));
    }
    if (lowLink.get(path) !== visitOrder.get(path)) return;
    const group = stack.splice(stack.indexOf(path));
    if (group.length > 1) cycles.push(group);
  };
  for (const path of imports.keys()) if (!visitOrder.has(path)) visit(path);
  return cycles;
}

export function importsOf(path, text, sources) {
  return [...text.matchAll(/(?:from|import\(?)\s*'(\.{1,2}\/[^']+)\.js'/g)].flatMap(([, target]) => {
    const base = join(dirname(path), target);
    return [`${base}.ts`, `${base}.tsx`].filter((file) => sources.has(file));
  });
}
