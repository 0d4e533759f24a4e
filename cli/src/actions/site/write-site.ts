import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { WebsiteAssets } from '@kubelab/dashboard/tab';
import { UsageError } from '@kubelab/terminal';
import { type Disk, readUserFile } from '@kubelab/world';
import { type CustomFolders, readSiteFiles } from '../../features/site/site-files.js';
import type { CommandHost } from '../../host/command-host.js';
import { copyOwnership } from '../../host/owner.adapter.js';
import { deferSignals } from '../../host/signals.adapter.js';
import { testCustomMaterial } from './test-custom-material.js';

const workerFolder = 'tab/dist/worker';
const licensesFile = 'THIRD_PARTY_LICENSES.txt';
/** Lists the generated assets, so that regenerating the site deletes only files that kubelab wrote. */
const assetListFile = 'kubelab-files.txt';
/** The dashboard runs a simulated cluster in the browser tab if index.html contains this element. */
const siteMetaTag = '<meta name="kubelab-tab"';
const contentSecurityPolicy = "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'";

type SiteHost = Pick<CommandHost, 'world' | 'root' | 'version' | 'terminal' | 'env'>;

interface SiteOptions extends CustomFolders {
  /** Whether to test the user's labs and exercises first. Default: true. */
  readonly play?: boolean;
}

/**
 * Implements `kubelab site`: writes a static website with the dashboard, a Web Worker that simulates a
 * cluster, and the labs. In an existing site, only generated files are replaced.
 */
export async function writeSite(host: SiteHost, folder: string, options: SiteOptions): Promise<void> {
  const { disk } = host.world;
  const bundleFolder = join(host.root, workerFolder);
  // `--only-own` publishes only the user's labs and exercises, without the built-in ones.
  if (options.onlyOwn && options.exercises === undefined && options.labs === undefined)
    throw new UsageError('--only-own needs --exercises or --labs', 2);
  await requireSiteFolder(disk, folder);
  const files = await readSiteFiles(disk, host.root, options);
  const bundleFiles = new Map<string, Uint8Array>();
  for (const name of (await disk.list(bundleFolder)).toSorted())
    if (name !== licensesFile) bundleFiles.set(name, await disk.readFile(join(bundleFolder, name)));
  const hash = createHash('sha256').update(Buffer.concat([...bundleFiles.values()]));
  const build = hash.update(JSON.stringify(files)).digest('hex').slice(0, 8);
  const isLabOrExercise = ([path]: WebsiteAssets['files'][number]) => /^\w+\/(labs|exercises)\//.test(path);
  const labsAndExercisesFile = `material-${build}.json`;
  const site: WebsiteAssets = {
    version: host.version,
    build,
    files: files.filter((file) => !isLabOrExercise(file)),
    material: labsAndExercisesFile,
  };
  const assets = new Map<string, string | Uint8Array>([[`site-${build}.json`, JSON.stringify(site)]]);
  for (const [name, bytes] of bundleFiles) assets.set(name.replace(/\.\w+$/, `-${build}$&`), bytes);
  assets.set(labsAndExercisesFile, JSON.stringify(files.filter(isLabOrExercise)));
  if (options.play !== false) await testCustomMaterial(host, options, { site, assets });
  await deferSignals(() => writeSiteFiles(host, folder, { build, assets, onlyOwn: options.onlyOwn }));
}

/**
 * Builds the Web Worker bundle if it is missing. The npm package and the Docker image include it, but `npm
 * start` does not build it.
 */
export async function ensureWebWorkerBundle(host: CommandHost): Promise<void> {
  // The build writes this file last.
  if (await host.world.disk.exists(join(host.root, workerFolder, 'texts.json'))) return;
  host.terminal.progress('building the cluster for the browser ...');
  const exitCode = await host.runForeground(
    host.node,
    [join(host.root, 'scripts/build/tab.mjs')],
    host.childEnv,
  );
  if (exitCode !== 0) throw new UsageError("cannot build the cluster for the browser; try 'npm run build'");
}

interface SiteContent extends Pick<CustomFolders, 'onlyOwn'> {
  readonly build: string;
  readonly assets: Map<string, string | Uint8Array>;
}

async function writeSiteFiles(
  host: SiteHost,
  folder: string,
  { build, assets, onlyOwn }: SiteContent,
): Promise<void> {
  const { disk } = host.world;
  const dashboardFolder = join(host.root, 'services/dashboard/dist/site');
  for (const name of await disk.list(join(dashboardFolder, 'assets')))
    if (!/\.(br|gz)$/.test(name))
      assets.set(name, await disk.readFile(join(dashboardFolder, 'assets', name)));
  const writtenPaths = await missingFolders(disk, join(folder, 'assets'));
  const writeSiteFile = (name: string, data: string | Uint8Array) => {
    writtenPaths.push(join(folder, name));
    // The files are world-readable, because a file server often runs as another user.
    return disk.writeFileAtomic(join(folder, name), data, { mode: 0o644 });
  };

  await disk.makeDirectory(join(folder, 'assets'));
  await removeEarlierAssets(disk, join(folder, 'assets'));
  const metaTags = [
    `<meta http-equiv="content-security-policy" content="${contentSecurityPolicy}" />`,
    `${siteMetaTag} content="${build}" />`,
    ...(onlyOwn ? ['<meta name="kubelab-only-own" />'] : []),
  ].join('\n    ');
  const html = await readUserFile(disk, join(dashboardFolder, 'index.html'));
  await writeSiteFile(
    'index.html',
    html.replace('<html', '<html class="system-font"').replace('<title>', `${metaTags}\n    <title>`),
  );
  await writeSiteFile(`assets/${assetListFile}`, [...assets.keys()].join('\n'));
  for (const [name, data] of assets) await writeSiteFile(`assets/${name}`, data);
  const licenses = await Promise.all(
    [dashboardFolder, join(host.root, workerFolder)].map((sourceFolder) =>
      readUserFile(disk, join(sourceFolder, licensesFile)),
    ),
  );
  await writeSiteFile(licensesFile, licenses.join('\n'));
  await writeSiteFile('LICENSE.txt', await disk.readFile(join(host.root, 'LICENSE')));
  // In docker compose this process is root, so it gives the files to the owner of the working directory.
  if (host.env.KUBELAB_SHARED_DIRECTORY !== undefined) await copyOwnership('.', writtenPaths);
  host.terminal.print(
    `Wrote the site to ${folder} (build ${build}). You can host it on any static web server.`,
  );
  host.terminal.print("To try it, run 'python3 -m http.server --bind 127.0.0.1' in that folder.");
}

/** Returns the directories that must be created for `folder` to exist. */
async function missingFolders(disk: Disk, folder: string): Promise<string[]> {
  if (folder === dirname(folder) || (await disk.exists(folder))) return [];
  return [folder, ...(await missingFolders(disk, dirname(folder)))];
}

async function removeEarlierAssets(disk: Disk, folder: string): Promise<void> {
  const fileNames = await disk.list(folder);
  if (!fileNames.includes(assetListFile)) return;
  const previousAssets = new Set((await readUserFile(disk, join(folder, assetListFile))).split(/\r?\n/));
  for (const name of fileNames) if (previousAssets.has(name)) await disk.remove(join(folder, name));
}

/**
 * Throws unless the folder is missing, empty or a previously generated site. Hidden files such as `.git` are
 * ignored.
 */
async function requireSiteFolder(disk: Disk, folder: string): Promise<void> {
  const fileNames = (await disk.exists(folder)) ? await disk.list(folder) : [];
  if (fileNames.every((name) => name.startsWith('.'))) return;
  if (
    fileNames.includes('index.html') &&
    Buffer.from(await disk.readFile(join(folder, 'index.html'))).includes(siteMetaTag)
  )
    return;
  throw new UsageError(`${folder} contains other files; choose a new or empty folder`);
}
