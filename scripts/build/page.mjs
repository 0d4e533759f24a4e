// Builds the dashboard with Vite, and compresses its files with gzip and Brotli ahead of time.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { root } from '../prepare.mjs';
import { collectInputs, inputsAreUnchanged, readRecordedInputs, recordInputs } from './inputs.mjs';
import { collectLicenses, licensesFile } from './licenses.mjs';
import { workspaceSources } from './sources.mjs';

const dashboardFolder = join(root, 'services/dashboard');
const siteFolder = join(dashboardFolder, 'dist/site');
const inputsRecordPath = join(dashboardFolder, 'dist/site.modules');
/**
 * All files in these folders count as build inputs, because Vite's module list misses imported style sheets
 * and newly added course pages.
 */
const sourceFiles = [join(dashboardFolder, 'page'), join(root, 'docs/course')].flatMap(listFiles);

function listFiles(folder) {
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((file) => file.isFile())
    .map((file) => join(file.parentPath ?? file.path, file.name));
}

function isUpToDate() {
  if (!existsSync(join(siteFolder, 'index.html')) || !inputsAreUnchanged(inputsRecordPath)) return false;
  const recordedPaths = new Set(readRecordedInputs(inputsRecordPath));
  return sourceFiles.every((path) => recordedPaths.has(path));
}

async function buildDashboard() {
  rmSync(inputsRecordPath, { force: true });
  const { build } = await import('vite');
  const inputs = new Set(sourceFiles);
  const { output } = await build({
    configFile: join(dashboardFolder, 'page/vite.config.mjs'),
    configLoader: 'native',
    plugins: [workspaceSources, collectInputs(inputs)],
  });
  writeFileSync(
    join(siteFolder, licensesFile),
    collectLicenses(output.flatMap(({ moduleIds = [] }) => moduleIds)),
  );
  for (const path of listFiles(siteFolder).filter((file) => !file.endsWith('.woff2'))) {
    const bytes = readFileSync(path);
    // Higher qualities cost seconds of each first start, and the dashboard is usually served over loopback.
    const params = { [constants.BROTLI_PARAM_QUALITY]: 6, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length };
    writeFileSync(`${path}.br`, brotliCompressSync(bytes, { params }));
    writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
  }
  recordInputs(inputsRecordPath, inputs);
}

if (!isUpToDate()) await buildDashboard();
