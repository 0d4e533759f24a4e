// Node.js module loader hooks for mutation testing. They substitute the mutated modules in memory, so no file
// on disk is changed.
let codeByUrl;

export function initialize(modules) {
  codeByUrl = new Map(modules);
}

export function load(url, context, nextLoad) {
  const source = codeByUrl.get(url);
  return source === undefined ? nextLoad(url, context) : { format: 'module', source, shortCircuit: true };
}
