import {
  familiarName,
  type ImageManager,
  openImageFile,
  type PullProgress,
  parseReference,
  shadowsPulledImage,
  standardInput,
} from '@kubelab/registry';
import { columns, LiveLine, shellQuote, styled, UsageError } from '@kubelab/terminal';
import { readRegistryCredentials } from '../../features/images/docker-login.js';
import { withImages } from '../../features/images/image-access.js';
import type { CommandHost } from '../../host/command-host.js';
import { commandName } from '../../host/invoked-command.js';

const progressIntervalMs = 1_000;

const formatMB = (bytes: number): string => `${(bytes / 1_000_000).toFixed(1)} MB`;
const formatProgress = ({ doneBytes, totalBytes }: PullProgress): string =>
  totalBytes === 0 ? 'contacting the registry' : `${formatMB(doneBytes)} of ${formatMB(totalBytes)}`;

/** Lists the images that were loaded or pulled into the cluster's image store, and the pulls in progress. */
export async function listImages(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<void> {
  const { images, pulls } = await withImages(host, dataDirectory, (store) => store.list());
  if (output === 'json') return host.terminal.print(JSON.stringify({ images, pulls }, null, 2));
  if (images.length + pulls.length === 0)
    return host.terminal.progress(
      "there are no images yet; pods pull them on demand, or you can run 'kubelab image load FILE'",
    );
  const rows = images.map(({ name, manifest, sizeBytes, source }) => {
    const { tag = '<none>' } = parseReference(name);
    const repository = familiarName(name)
      .replace(/@.*$/, '')
      .replace(/:[^:/]*$/, '');
    // Shows the first 12 hex digits after "sha256:".
    return [repository, tag, manifest.digest.slice(7, 19), formatMB(sizeBytes), source];
  });
  const pullRows = pulls.map((pull) => [
    familiarName(pull.name),
    '',
    '',
    formatProgress(pull),
    'in progress',
  ]);
  const [headerLine = '', ...lines] = columns([
    ['REPOSITORY', 'TAG', 'DIGEST', 'SIZE', 'FROM'],
    ...rows,
    ...pullRows,
  ]);
  host.terminal.print(styled(host.terminal, 'bold', headerLine));
  for (const line of lines) host.terminal.print(line);
}

/** Adds images from a file, a folder, or standard input (`-`). */
export async function loadImageFile(
  host: CommandHost,
  dataDirectory: string,
  { file, name }: { readonly file: string; readonly name?: string },
): Promise<void> {
  const path = file === '-' ? standardInput : host.resolvePath(file);
  const imageNames = await withImages(host, dataDirectory, async (images) => {
    if (file !== '-' && !(await host.world.disk.exists(path)))
      throw new UsageError(
        `there is no file '${file}'; to load an image from Docker: docker save ${shellQuote(file)} | ${commandName(host) ?? 'kubelab'} image load -`,
      );
    return images.load(await openImageFile(path), name);
  });
  for (const imageName of imageNames) host.terminal.print(`Loaded image: ${familiarName(imageName)}`);
}

/** Fetches an image before pods need it. Uses the credentials of `docker login`, if there are any. */
export async function pullImageByName(
  host: CommandHost,
  dataDirectory: string,
  reference: string,
): Promise<void> {
  const { world, terminal } = host;
  const name = await withImages(host, dataDirectory, async (images) => {
    const progressLine = new LiveLine(terminal);
    let progressUpdate = Promise.resolve();
    const timer = world.timers.setInterval(() => {
      progressUpdate = showProgress(images, progressLine);
    }, progressIntervalMs);
    try {
      return await images.pull(reference, await readRegistryCredentials(host, parseReference(reference)));
    } finally {
      timer.cancel();
      await progressUpdate;
      progressLine.clear();
    }
  });
  terminal.print(`Pulled image: ${familiarName(name)}`);
  const imageFolder = `images/${familiarName(name).replace(/[:@].*$/, '')}`;
  if (await shadowsPulledImage(world, `${host.root}/${imageFolder}`))
    terminal.progress(
      `pods will not use the pulled image, because ${imageFolder} of this kubelab installation takes precedence`,
    );
}

async function showProgress(images: ImageManager, progressLine: LiveLine): Promise<void> {
  // Errors are ignored here, because the command itself reports them.
  const { pulls } = await images.list().catch(() => ({ pulls: [] }));
  if (pulls.length > 0)
    progressLine.show(pulls.map((pull) => `${familiarName(pull.name)}: ${formatProgress(pull)}`).join(', '));
}

/** Removes images. Running containers are not affected. */
export async function removeImages(
  host: CommandHost,
  dataDirectory: string,
  imageNames: readonly string[],
): Promise<void> {
  const removedNames = await withImages(host, dataDirectory, (images) => images.remove(imageNames));
  for (const name of removedNames) host.terminal.print(`Removed image: ${familiarName(name)}`);
}
