// Node.js loads this file before each process of the cluster. heap-probe.ts describes the files.

// Uses getBuiltinModule(), because an import would also load the lazy exports of node:fs, which would add to
// the measured memory.
const { existsSync, renameSync, rmSync, writeFileSync } = process.getBuiltinModule('node:fs');

const reportEveryMs = 2_000;
const path = `${new URL(import.meta.url).searchParams.get('directory')}/${process.pid}`;

setInterval(() => {
  writeFileSync(`${path}.new`, JSON.stringify(process.memoryUsage()));
  renameSync(`${path}.new`, `${path}.json`);
  if (!existsSync(`${path}.request`)) return;
  process.getBuiltinModule('node:v8').writeHeapSnapshot(`${path}.heapsnapshot`);
  rmSync(`${path}.request`);
}, reportEveryMs).unref();
