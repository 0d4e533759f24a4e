// Collects the content of `kubelab site`, a static website that runs a simulated cluster in a browser tab.

import { dirname, join, posix } from 'node:path';
import { listExercises, readExerciseFile, readScenarioFile } from '@kubelab/chaos-engine';
import { UsageError } from '@kubelab/terminal';
import { type Disk, readUserFile } from '@kubelab/world';

/**
 * Limit for all labs, exercises and manifests together, because every browser that opens the website
 * downloads them.
 */
const filesBytesMax = 4 * 2 ** 20;

export interface CustomFolders {
  readonly exercises?: string | undefined;
  readonly labs?: string | undefined;
  /** Leaves out the built-in labs and exercises. */
  readonly onlyOwn?: boolean | undefined;
}

type SiteFile = readonly [path: string, text: string];

interface Format {
  /** Describes the expected files in error messages. */
  readonly pattern: string;
  /** Returns the main file for an entry of the folder. */
  mainFile(entry: string): string | undefined;
  /** Returns undefined for a file that is not published. */
  read(
    disk: Disk,
    path: string,
  ): Promise<{ text: string; files: Readonly<Record<string, string>> } | undefined>;
}

const labFormat: Format = {
  pattern: 'NAME/lab.yaml that runs in a tab',
  mainFile: (entry) => `${entry}/lab.yaml`,
  read: async (disk, path) => {
    const file = await readScenarioFile(disk, path);
    return file.scenario.runsInTab ? file : undefined;
  },
};

const exerciseFormat: Format = {
  pattern: 'NAME.yaml',
  mainFile: (entry) => (/^[^.].*\.ya?ml$/.test(entry) ? entry : undefined),
  read: readExerciseFile,
};

/**
 * Returns the labs, exercises and manifests of a site, by their paths in the browser's virtual file system.
 * From a user's folder, it takes only the scenarios and the files that they apply. Rejects if one of them is
 * invalid.
 */
export async function readSiteFiles(
  disk: Disk,
  root: string,
  customFolders: CustomFolders,
): Promise<SiteFile[]> {
  const { invalid } = await listExercises(
    disk,
    customFolders.exercises === undefined ? [] : [customFolders.exercises],
  );
  if (invalid.length > 0) throw new UsageError(invalid.join('\n'));
  const files = new Map<string, string>();
  const builtInFolder = (name: string) => (customFolders.onlyOwn ? undefined : join(root, 'examples', name));
  for (const folder of ['examples', 'examples/course'])
    for (const name of (await disk.list(join(root, folder))).filter((file) => file.endsWith('.yaml')))
      files.set(`${folder}/${name}`, await readUserFile(disk, join(root, folder, name)));
  const folders = [
    [builtInFolder('labs'), labFormat, 'examples/labs'],
    [customFolders.labs, labFormat, 'examples/labs'],
    [builtInFolder('exercises'), exerciseFormat, 'examples/exercises'],
    [customFolders.exercises, exerciseFormat, 'own/exercises'],
  ] as const;
  for (const [folder, format, destination] of folders)
    for (const [path, text] of folder === undefined ? [] : await readFolder(disk, folder, format))
      files.set(posix.join(destination, path), text);
  if ([...files.values()].reduce((sum, text) => sum + Buffer.byteLength(text), 0) > filesBytesMax)
    throw new UsageError(
      `the labs and exercises of a site must not exceed ${filesBytesMax / 2 ** 20} MiB in total`,
    );
  return [...files];
}

async function readFolder(disk: Disk, folder: string, format: Format): Promise<SiteFile[]> {
  const siteFiles: SiteFile[] = [];
  for (const entry of await disk.list(folder)) {
    const mainFile = format.mainFile(entry);
    if (mainFile === undefined || !(await disk.exists(join(folder, mainFile)))) continue;
    const file = await format.read(disk, join(folder, mainFile));
    if (file === undefined) continue;
    const { text, files } = file;
    siteFiles.push([mainFile, text]);
    for (const [name, manifestText] of Object.entries(files)) {
      const path = posix.join(dirname(mainFile), name);
      if (path.startsWith('../'))
        throw new UsageError(
          `${join(folder, mainFile)} applies ${name}; a site publishes only files within ${folder}`,
        );
      siteFiles.push([path, manifestText]);
    }
  }
  if (siteFiles.length === 0) throw new UsageError(`${folder} has no ${format.pattern}`);
  return siteFiles;
}
