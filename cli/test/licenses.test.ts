import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const repoPath = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const readRepoFile = (path: string) => readFileSync(repoPath(path), 'utf8');
const licenseFile = 'THIRD_PARTY_LICENSES.txt';
/** Licences that only require their text to be included. */
const permissiveLicenses = ['0BSD', 'Apache-2.0', 'BSD-2-Clause', 'BSD-3-Clause', 'ISC', 'MIT', 'OFL-1.1'];

t.test('the bundled programs include the licences of all their npm dependencies', async (t) => {
  const text = readRepoFile(`dist/${licenseFile}`);
  const sourceMaps = readdirSync(repoPath('dist'), { encoding: 'utf8', recursive: true }).filter((name) =>
    /\.[cm]js\.map$/.test(name),
  );
  t.ok(sourceMaps.length > 10);
  const bundledPackages = new Set<string>();
  // Source maps list the files that were really bundled, independent of how the licences were collected.
  for (const name of sourceMaps) {
    const { sources } = JSON.parse(readRepoFile(`dist/${name}`));
    for (const source of sources) {
      const [, folder] = /^(?:\.\.\/)+(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(source) ?? [];
      if (folder !== undefined) bundledPackages.add(folder);
    }
  }
  t.ok(bundledPackages.size > 20, `${bundledPackages.size} packages`);
  for (const folder of bundledPackages) {
    const { name, version, license } = JSON.parse(readRepoFile(`${folder}/package.json`));
    t.ok(text.includes(`\n${name} ${version} (${license})\n`), name);
    t.ok(permissiveLicenses.includes(license), `${name}: ${license}`);
  }
  t.match(text, /Copyright \(c\) .* Einar Otto Stangvik/);
});

t.test('the dashboard includes the licences of its packages and its font', async (t) => {
  const text = readRepoFile(`services/dashboard/dist/site/${licenseFile}`);
  t.match(text, /SIL OPEN FONT LICENSE/i);
  for (const name of Object.keys(JSON.parse(readRepoFile('services/dashboard/package.json')).dependencies))
    if (!name.startsWith('@kubelab/') && name !== 'ws') t.ok(text.includes(`\n${name} `), name);
  t.match(readRepoFile('services/dashboard/dist/site/index.html'), `href="./${licenseFile}"`);
});

t.test('the web worker of the in-browser cluster includes the licences of its packages', async (t) => {
  const licenses = [
    ...readRepoFile(`tab/dist/worker/${licenseFile}`).matchAll(/^=+\n\S+ \S+ \((.+)\)\n=+$/gm),
  ];
  t.ok(licenses.length > 5);
  for (const [title, license = ''] of licenses) t.ok(permissiveLicenses.includes(license), title);
});

t.test('the project is licensed under Apache-2.0', async (t) => {
  t.match(readRepoFile('LICENSE'), /Apache License\s+Version 2\.0/);
  t.equal(JSON.parse(readRepoFile('package.json')).license, 'Apache-2.0');
});
