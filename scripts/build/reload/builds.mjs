// Builds single components, and records what each build was made from.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../prepare.mjs';
import { buildBundles, bundles, componentKinds, modulesFile } from '../bundles.mjs';
import { inputsAreUnchanged, readRecordedInputs, recordInputs } from '../inputs.mjs';

const site = 'services/dashboard/dist/site';
/** The programs that a component starts. */
const helperBundles = { kubelet: ['end-pod', 'log-writer', 'prepare-images', 'volume-server'] };
const bundlesOf = (kind) => [kind, ...(helperBundles[kind] ?? [])];
const forSite = (kind, path) => (kind === 'dashboard' ? [path] : []);

export async function buildComponents(kinds) {
  await buildBundles(kinds.flatMap(bundlesOf));
  if (kinds.includes('dashboard')) await import('../page.mjs');
}

/** The files and folders of a built component, relative to the project. */
export function outputsOf(kind) {
  const paths = bundlesOf(kind).flatMap((name) =>
    ['', '.mjs', '.mjs.lines'].map((end) => `dist/${name}${end}`),
  );
  return [...paths, ...forSite(kind, site)].filter((path) => existsSync(join(root, path)));
}

/** The absolute paths of a built component's modules. */
export function inputsOf(kind) {
  return [...bundlesOf(kind).map(modulesFile), ...forSite(kind, join(root, `${site}.modules`))].flatMap(
    readRecordedInputs,
  );
}

/** Hashing the entry files is enough, because they name all other files by a hash of their content. */
function hashCode(kind) {
  const entries = [
    ...bundlesOf(kind).map((name) => `dist/${name}.mjs`),
    ...forSite(kind, `${site}/index.html`),
  ];
  const hash = createHash('sha256');
  for (const path of entries) hash.update(readFileSync(join(root, path)));
  return hash.digest('hex');
}

/** Describes the builds that the cluster's containers start. */
export class BuildRecords {
  #folder;

  constructor(buildsFolder) {
    this.#folder = join(buildsFolder, 'records');
    mkdirSync(this.#folder, { recursive: true });
  }

  kindsWithNewSources() {
    return componentKinds.filter((kind) => !inputsAreUnchanged(join(this.#folder, `${kind}.modules`)));
  }

  /** False if an edit has changed only comments, types, or code that this component does not use. */
  hasNewCode(kind) {
    const path = join(this.#folder, `${kind}.hash`);
    return !existsSync(path) || readFileSync(path, 'utf8') !== hashCode(kind);
  }

  record(kind) {
    writeFileSync(join(this.#folder, `${kind}.hash`), hashCode(kind));
    recordInputs(join(this.#folder, `${kind}.modules`), inputsOf(kind));
  }

  /** Whether a file has changed that is in the image, but in no component. */
  hasOtherChanges() {
    return !inputsAreUnchanged(join(this.#folder, 'other.modules'));
  }

  recordOthers(paths) {
    const componentInputs = new Set(componentKinds.flatMap(inputsOf));
    recordInputs(
      join(this.#folder, 'other.modules'),
      paths.filter((path) => !componentInputs.has(path)),
    );
  }
}

/** Records a complete build. `shippedFiles` are the image's files, relative to the project. */
export function recordImage(buildsFolder, shippedFiles) {
  const records = new BuildRecords(buildsFolder);
  for (const kind of componentKinds) records.record(kind);
  const scripts = shippedFiles.filter(
    (path) => /^(deploy|images)\/|\/assets\//.test(path) && !path.includes('/dist/'),
  );
  records.recordOthers([
    ...bundles.map(modulesFile).flatMap(readRecordedInputs),
    ...scripts.map((path) => join(root, path)),
  ]);
  writeFileSync(join(buildsFolder, 'id'), randomUUID());
}
