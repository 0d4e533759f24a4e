// Brings dist up to date. `dist/NAME.modules` lists a bundle's modules; the bundle is built again when one of
// them has changed.
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { buildBundles, bundles, loaderFile, modulesFile, outputFolder, programsIn } from './bundles.mjs';
import { inputsAreUnchanged, readRecordedInputs } from './inputs.mjs';
import { collectLicenses, licensesFile } from './licenses.mjs';

function isUpToDate(bundle) {
  const hasOutputs = programsIn(bundle).every((name) => existsSync(join(outputFolder, `${name}.mjs`)));
  if (bundle === 'kubelab' && !existsSync(join(outputFolder, 'kubelab.cjs'))) return false;
  return hasOutputs && inputsAreUnchanged(modulesFile(bundle));
}

/** The texts of `kubectl explain` are plain CommonJS files, which programs load on demand. */
function copyDescriptions() {
  const sourceFolder = join(root, 'packages/api/src/descriptions');
  const targetFolder = join(root, 'packages/api/dist/src/descriptions');
  mkdirSync(targetFolder, { recursive: true });
  for (const name of readdirSync(sourceFolder).filter((file) => file.endsWith('.cts'))) {
    const target = join(targetFolder, name.replace(/cts$/, 'cjs'));
    // Replace the file atomically, because tests may be reading it.
    copyFileSync(join(sourceFolder, name), `${target}.new`);
    renameSync(`${target}.new`, target);
  }
}

copyDescriptions();
mkdirSync(outputFolder, { recursive: true });
const expectedNames = new Set([...bundles.flatMap(programsIn), loaderFile.split('.')[0]]);
for (const file of readdirSync(outputFolder))
  if (!expectedNames.has(file.split('.')[0]))
    rmSync(join(outputFolder, file), { recursive: true, force: true });
copyFileSync(join(root, 'scripts/build', loaderFile), join(outputFolder, loaderFile));
const staleBundles = bundles.filter((name) => !isUpToDate(name));
for (const name of staleBundles.flatMap(programsIn)) {
  for (const file of [`${name}.modules`, name, `${name}.mjs.lines`, `${name}.mjs.map`])
    rmSync(join(outputFolder, file), { recursive: true, force: true });
}
await buildBundles(staleBundles);
const bundledModules = bundles.flatMap((name) => readRecordedInputs(modulesFile(name)));
writeFileSync(join(outputFolder, licensesFile), collectLicenses(bundledModules));
