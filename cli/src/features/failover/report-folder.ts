import { join, posix } from 'node:path';
import { type Disk, DiskError } from '@kubelab/world';
import { OutputFolder } from '@kubelab/world/ownership';
import type { CommandHost } from '../../host/command-host.js';

const headBytes = 1_000;
const logPattern = /^(\d{4}-\d\d-\d\dT\S+ |\n$)/;
/** The files of a report, each with a pattern for its beginning. */
const signatures: readonly (readonly [path: string, head: RegExp])[] = [
  ['report.json', /^\{\s*"format": 1,/],
  ['report.html', /^<!doctype html>[^>]*>[^>]*>\s*<meta http-equiv="Content-Security-Policy"/],
  ['junit.xml', /<testsuites/],
  ['summary.md', /^#/],
  ['client-*.log', logPattern],
  ['fixes/*.yaml', /^# kubectl .*\n# With kustomize: /],
  ['evidence/*/evidence.json', /^\{"/],
  ['evidence/*/pods.txt', /^POD /],
  ['evidence/*/events.txt', logPattern],
  ['evidence/*/*_*.log', logPattern],
];

/** Opens the folder of `--report`. Rejects with UserFileError if it has other files, but no report. */
export function openReportFolder(
  host: Pick<CommandHost, 'world' | 'resolvePath'>,
  folder: string,
): Promise<OutputFolder> {
  // In Compose, resolving a path also gives the file to the user.
  return OutputFolder.open(host.world.disk, { name: 'report', findUnmarkedFiles }, (name) =>
    host.resolvePath(join(folder, name)),
  );
}

/** Earlier releases kept the files of all runs, so report.json does not name them all. */
async function findUnmarkedFiles(disk: Disk, folder: string): Promise<string[] | undefined> {
  const files: string[] = [];
  for (const [pattern, headPattern] of signatures) {
    for (const name of await listMatches(disk, folder, pattern.split('/'))) {
      const head = new TextDecoder().decode(await disk.readFile(join(folder, name), headBytes));
      // A patch names its own file, unless the user has copied it.
      if (headPattern.test(head) && (!name.startsWith('fixes/') || head.includes(` ${name}`)))
        files.push(name);
    }
  }
  return files.includes('report.json') ? files : undefined;
}

/** Returns the relative paths of the files that match. In a part of the pattern, `*` stands for any text. */
async function listMatches(disk: Disk, path: string, [part, ...rest]: readonly string[]): Promise<string[]> {
  if (part === undefined) return (await disk.fileSize(path)) === undefined ? [] : [''];
  const names = await disk.list(path).catch((error: unknown) => {
    if (error instanceof DiskError && ['notFound', 'notDirectory'].includes(error.code)) return [];
    throw error;
  });
  const pattern = new RegExp(`^${part.replaceAll('.', '\\.').replaceAll('*', '.*')}$`);
  const matches: string[] = [];
  for (const name of names.filter((candidate) => pattern.test(candidate))) {
    for (const below of await listMatches(disk, join(path, name), rest))
      matches.push(posix.join(name, below));
  }
  return matches;
}
