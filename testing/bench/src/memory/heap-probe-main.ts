// The memory benchmark preloads this file into each process of the cluster. The process then writes its
// memory usage to PID.json, and writes a heap snapshot when the file PID.request appears.

// Uses getBuiltinModule(), because an import would also load the lazy exports of node:fs, which would add to
// the measured memory.
const { existsSync, renameSync, rmSync, writeFileSync } = process.getBuiltinModule('node:fs');

const reportEveryMs = 2_000;
const pathPrefix = `${new URL(import.meta.url).searchParams.get('directory')}/${process.pid}`;

setInterval(() => {
  writeFileSync(`${pathPrefix}.new`, JSON.stringify(process.memoryUsage()));
  renameSync(`${pathPrefix}.new`, `${pathPrefix}.json`);
  if (!existsSync(`${pathPrefix}.request`)) return;
  process.getBuiltinModule('node:v8').writeHeapSnapshot(`${pathPrefix}.heapsnapshot`);
  rmSync(`${pathPrefix}.request`);
}, reportEveryMs).unref();
