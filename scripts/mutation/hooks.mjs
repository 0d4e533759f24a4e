// Hooks for Node.js' module loader. They replace modules in memory, so no mutant reaches the disk.
let codeByUrl;

export function initialize(modules) {
  codeByUrl = new Map(modules);
}

export function load(url, context, nextLoad) {
  const source = codeByUrl.get(url);
  return source === undefined ? nextLoad(url, context) : { format: 'module', source, shortCircuit: true };
}
