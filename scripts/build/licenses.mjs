// Collects the licences of the packages in a bundle. Every distributed copy must include them.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';

const nodeModules = join(root, 'node_modules');
export const licensesFile = 'THIRD_PARTY_LICENSES.txt';
const licenseFilePattern = /^(licen[cs]e|copying|notice|copyright)/i;

/**
 * Returns the licence texts of the packages to which `modules` belong. Each module is a path, or `\0vite/...`
 * for modules of the bundler. Throws if a package has no licence text.
 */
export function collectLicenses(modules) {
  const packages = [...new Set(modules.flatMap(packageFolderOf))].map(readPackageLicense);
  const packagesById = new Map(
    packages.map((packageInfo) => [`${packageInfo.name} ${packageInfo.version}`, packageInfo]),
  );
  const sections = [...packagesById]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([id, packageInfo]) => formatSection(id, packageInfo));
  return `This program contains the following packages.\n\n${sections.join('\n')}`;
}

function packageFolderOf(module) {
  const [, bundler] = /^\0(vite|rolldown)\//.exec(module) ?? [];
  if (bundler !== undefined) return [join(nodeModules, bundler)];
  const [, folder] = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(module) ?? [];
  return folder === undefined ? [] : [folder];
}

function readPackageLicense(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const licenseFiles = readdirSync(folder).filter((file) => licenseFilePattern.test(file));
  if (licenseFiles.length === 0)
    throw new Error(`${name} ${version} has no licence text and cannot be bundled`);
  // Vite's text includes licences of packages that are only in Vite itself, not in the dashboard.
  const text = licenseFiles.map(
    (file) => readFileSync(join(folder, file), 'utf8').split('\n# Licenses of bundled')[0],
  );
  return { name, version, license, text: text.map((part) => part.trim()).join('\n\n') };
}

function formatSection(id, { license, text }) {
  const title = `${id} (${license})`;
  return `${'='.repeat(title.length)}\n${title}\n${'='.repeat(title.length)}\n\n${text}\n`;
}
