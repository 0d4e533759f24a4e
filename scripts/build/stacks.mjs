// The first module of each program in dist. It maps the locations in stack traces from the bundle back to the
// source files. Node.js' --enable-source-maps would read megabytes of maps at each start.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const distUrl = new URL(import.meta.url.replace(/\/dist\/.*/, '/dist/'));
const root = fileURLToPath(new URL('..', distUrl));
/**
 * The line tables that bundles.mjs wrote, by bundle file. Each bundled line has two numbers: the index of
 * its source file, and its source line.
 */
const lineTables = new Map();

/** A file's table may be missing, for example if the file was rebuilt after this process started. */
function readTable(file) {
  try {
    return JSON.parse(readFileSync(fileURLToPath(`${file}.lines`), 'utf8'));
  } catch {
    return { files: [], lines: [] };
  }
}

function toSourceLocation(file, line) {
  if (!lineTables.has(file)) lineTables.set(file, readTable(file));
  const { files, lines } = lineTables.get(file);
  const sourceLine = lines[2 * line - 1];
  return sourceLine > 0 ? `${join(root, files[lines[2 * line - 2]])}:${sourceLine}` : `${file}:${line}`;
}

Error.prepareStackTrace = (error, frames) =>
  [String(error), ...frames.map((frame) => `    at ${frame}`)]
    .join('\n')
    .replaceAll(/(file:[^\s()]+\.[cm]js):(\d+):\d+/g, (location, file, line) =>
      file.startsWith(distUrl.href) ? toSourceLocation(file, Number(line)) : location,
    );
