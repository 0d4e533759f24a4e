import {
  familiarName,
  type ImageManager,
  ImageStore,
  isImageProblem,
  machineArchitecture,
  manageImages,
  openImageFile,
  type PullProgress,
  parseReference,
  proxySettings,
  registryFolders,
  standardInput,
} from '@kubelab/registry';
import {
  type ClusterOptions,
  imageStoreOf,
  readCluster,
  registryConfigOf,
} from '@kubelab/supervisor/cluster';
import { columns, LiveLine, shellQuote, styled, UsageError } from '@kubelab/terminal';
import { DiskError, parseJsonText, parseUserFile, readUserBytes, type World } from '@kubelab/world';
import { chosenCluster, requireCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { withNodeImages } from '../../containers/node-images.js';
import { dockerLogin } from './docker-login.js';

const progressMs = 1_000;

/** Works on the images that the nodes of the cluster share. Errors that the user can fix are UsageError. */
async function withImages<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (images: ImageManager) => Promise<T>,
): Promise<T> {
  const { world, env } = host;
  const known = await chosenCluster(world, dataDirectory);
  // chosenCluster() needs certificates, but for the images of a cluster of processes cluster.json is enough.
  const cluster =
    known?.cluster ??
    (await readCluster(world, dataDirectory)) ??
    (await requireCluster(world, dataDirectory)).cluster;
  requireImages(cluster);
  try {
    if (known !== undefined && cluster.containers === true) return await withNodeImages(host, known, work);
    return await work(
      manageImages({
        world,
        store: new ImageStore(world, imageStoreOf(dataDirectory)),
        architecture: machineArchitecture,
        hostsFolders: registryFolders(env, [registryConfigOf(dataDirectory)]),
        warn: (text) => host.terminal.progress(`warning: ${text}`),
        proxies: proxySettings(env),
      }),
    );
  } catch (error) {
    if (error instanceof DiskError && error.code === 'permission')
      throw new UsageError(`${error.message}; the cluster belongs to another user: sudo kubelab images ...`);
    throw isImageProblem(error) ? new UsageError(error.message) : error;
  }
}

function requireImages({ runtime, containers, containerRuntimeEndpoint }: ClusterOptions): void {
  if (runtime !== 'namespace')
    throw new UsageError(
      containers === true
        ? "pods of this cluster are processes, without images; 'KUBELAB_RUNTIME=namespace docker compose up' makes them containers"
        : 'containers of this cluster are processes of the machine, without images; create one that has them with: kubelab up --name containers --runtime namespace',
    );
  if (containerRuntimeEndpoint !== undefined)
    throw new UsageError(
      `the images of this cluster are those of ${containerRuntimeEndpoint}; containerd's command is: ctr -n k8s.io images`,
    );
}

const megabytes = (bytes: number): string => `${(bytes / 1_000_000).toFixed(1)} MB`;
const progressOf = ({ doneBytes, totalBytes }: PullProgress): string =>
  totalBytes === 0 ? 'asking the registry' : `${megabytes(doneBytes)} of ${megabytes(totalBytes)}`;

/** Lists the images that `kubelab image` and pods have brought to the machine, and the pulls in progress. */
export async function listImages(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<void> {
  const { images, pulls } = await withImages(host, dataDirectory, (store) => store.list());
  if (output === 'json') return host.terminal.print(JSON.stringify({ images, pulls }, null, 2));
  if (images.length + pulls.length === 0)
    return host.terminal.progress("there are no images yet; pods pull them, or 'kubelab image load FILE'");
  const rows = images.map(({ name, manifest, sizeBytes, source }) => {
    const { tag = '<none>' } = parseReference(name);
    const repository = familiarName(name)
      .replace(/@.*$/, '')
      .replace(/:[^:/]*$/, '');
    return [repository, tag, manifest.digest.slice(7, 19), megabytes(sizeBytes), source];
  });
  const running = pulls.map((pull) => [familiarName(pull.name), '', '', progressOf(pull), 'in progress']);
  const [head = '', ...lines] = columns([
    ['REPOSITORY', 'TAG', 'DIGEST', 'SIZE', 'FROM'],
    ...rows,
    ...running,
  ]);
  host.terminal.print(styled(host.terminal, 'bold', head));
  for (const line of lines) host.terminal.print(line);
}

/** Adds images from a file, a folder, or standard input (`-`). */
export async function loadImageFile(
  host: CommandHost,
  dataDirectory: string,
  { file, name }: { readonly file: string; readonly name?: string },
): Promise<void> {
  const path = file === '-' ? standardInput : host.resolvePath(file);
  const names = await withImages(host, dataDirectory, async (images) => {
    if (file !== '-' && !(await host.world.disk.exists(path)))
      throw new UsageError(
        `there is no file '${file}'; to load an image from Docker: docker save ${shellQuote(file)} | ${host.env.KUBELAB_COMMAND ?? 'kubelab'} image load -`,
      );
    return images.load(await openImageFile(path), name);
  });
  for (const loaded of names) host.terminal.print(`Loaded image: ${familiarName(loaded)}`);
}

/** Fetches an image before pods need it. Uses the credentials of `docker login`, if there are any. */
export async function pullImageByName(host: CommandHost, dataDirectory: string, text: string): Promise<void> {
  const { world, terminal } = host;
  const name = await withImages(host, dataDirectory, async (images) => {
    const line = new LiveLine(terminal);
    let showing = Promise.resolve();
    const timer = world.timers.setInterval(() => {
      showing = showProgress(images, line);
    }, progressMs);
    try {
      return await images.pull(text, await dockerLogin(host, parseReference(text)));
    } finally {
      timer.cancel();
      await showing;
      line.clear();
    }
  });
  terminal.print(`Pulled image: ${familiarName(name)}`);
  const own = `images/${familiarName(name).replace(/[:@].*$/, '')}`;
  if (await shadowsPulledImage(world, `${host.root}/${own}`))
    terminal.progress(`pods use the image in ${own} of this installation instead, because it comes first`);
}

/** Whether the folder has an image layout, or an image of the catalogue that is not a stand-in. */
async function shadowsPulledImage({ disk }: World, folder: string): Promise<boolean> {
  if (await disk.exists(`${folder}/oci-layout`)) return true;
  if (!(await disk.exists(`${folder}/image.json`))) return false;
  const path = `${folder}/image.json`;
  return Object(parseUserFile(path, await readUserBytes(disk, path), parseJsonText)).standIn !== true;
}

async function showProgress(images: ImageManager, line: LiveLine): Promise<void> {
  // Errors are ignored here, because the command itself reports them.
  const { pulls } = await images.list().catch(() => ({ pulls: [] }));
  if (pulls.length > 0)
    line.show(pulls.map((pull) => `${familiarName(pull.name)}: ${progressOf(pull)}`).join(', '));
}

/** Removes images. Containers that run keep their files. */
export async function removeImages(
  host: CommandHost,
  dataDirectory: string,
  names: readonly string[],
): Promise<void> {
  const removed = await withImages(host, dataDirectory, (images) => images.remove(names));
  for (const name of removed) host.terminal.print(`Removed image: ${familiarName(name)}`);
}
