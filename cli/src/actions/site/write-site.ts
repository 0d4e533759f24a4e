import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { WebsiteAssets } from '@kubelab/dashboard/tab';
import { UsageError } from '@kubelab/terminal';
import { type Disk, readUserFile } from '@kubelab/world';
import { type OutputFiles, OutputFolder, type OutputKind } from '@kubelab/world/ownership';
import { type CustomFolders, readSiteFiles } from '../../features/site/site-files.js';
import type { CommandHost } from '../../host/command-host.js';
import { copyOwnership } from '../../host/owner.adapter.js';
import { deferSignals } from '../../host/signals.adapter.js';
import { testCustomMaterial } from './test-custom-material.js';

const workerFolder = 'tab/dist/worker';
const licensesFile = 'THIRD_PARTY_LICENSES.txt';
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
  const missingPaths = await missingFolders(disk, folder);
  const usedPaths = new Set<string>();
  const output = await OutputFolder.open(disk, siteOutput, (name) => {
    usedPaths.add(join(folder, name));
    return join(folder, name);
  });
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
  const siteFiles = await collectSiteFiles(host, { build, assets, onlyOwn: options.onlyOwn });
  await deferSignals(async () => {
    await output.write(siteFiles);
    // In docker compose this process is root, so it gives the files to the owner of the working directory.
    if (host.env.KUBELAB_SHARED_DIRECTORY === undefined) return;
    for (const path of [...missingPaths, ...usedPaths])
      if (await disk.exists(path)) await copyOwnership('.', [path]);
  });
  host.terminal.print(
    `Wrote the site to ${folder} (build ${build}). You can host it on any static web server.`,
  );
  host.terminal.print("To try it, run 'python3 -m http.server --bind 127.0.0.1' in that folder.");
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

async function collectSiteFiles(
  host: SiteHost,
  { build, assets, onlyOwn }: SiteContent,
): Promise<OutputFiles> {
  const { disk } = host.world;
  const dashboardFolder = join(host.root, 'services/dashboard/dist/site');
  for (const name of await disk.list(join(dashboardFolder, 'assets')))
    if (!/\.(br|gz)$/.test(name))
      assets.set(name, await disk.readFile(join(dashboardFolder, 'assets', name)));
  const metaTags = [
    `<meta http-equiv="content-security-policy" content="${contentSecurityPolicy}" />`,
    `${siteMetaTag} content="${build}" />`,
    ...(onlyOwn ? ['<meta name="kubelab-only-own" />'] : []),
  ].join('\n    ');
  const html = await readUserFile(disk, join(dashboardFolder, 'index.html'));
  const licenses = await Promise.all(
    [dashboardFolder, join(host.root, workerFolder)].map((sourceFolder) =>
      readUserFile(disk, join(sourceFolder, licensesFile)),
    ),
  );
  return new Map<string, string | Uint8Array>([
    [
      'index.html',
      html.replace('<html', '<html class="system-font"').replace('<title>', `${metaTags}\n    <title>`),
    ],
    ...[...assets].map(([name, data]) => [`assets/${name}`, data] as const),
    [licensesFile, licenses.join('\n')],
    ['LICENSE.txt', await disk.readFile(join(host.root, 'LICENSE'))],
  ]);
}

/** Returns the directories that must be created for `folder` to exist. */
async function missingFolders(disk: Disk, folder: string): Promise<string[]> {
  if (folder === dirname(folder) || (await disk.exists(folder))) return [];
  return [folder, ...(await missingFolders(disk, dirname(folder)))];
}

const siteOutput: OutputKind = {
  name: 'site',
  findUnmarkedFiles: async (disk, folder) => {
    const read = async (name: string) =>
      (await disk.exists(join(folder, name)))
        ? Buffer.from(await disk.readFile(join(folder, name))).toString()
        : '';
    if (!(await read('index.html')).includes(siteMetaTag)) return undefined;
    const assetNames = ['kubelab-files.txt', ...(await read('assets/kubelab-files.txt')).split(/\r?\n/)];
    return ['index.html', licensesFile, 'LICENSE.txt', ...assetNames.map((name) => `assets/${name}`)];
  },
};
