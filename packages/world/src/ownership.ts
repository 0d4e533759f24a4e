/**
 * The rule for every path that a user gives to a command: kubelab deletes or overwrites only what it created.
 *
 * - A command begins to fill a folder only if the folder is empty, and first writes a marker there.
 * - The marker tells later commands which paths are kubelab's. All other paths are the user's.
 * - A single file is replaced only if its content shows that the same command wrote it.
 *
 * Refusals are UserFileErrors, and are thrown before anything is changed.
 */
import { UserFileError } from './user-file.js';
import { type Disk, DiskError } from './world.js';

/**
 * Selects paths in a folder, with everything below them. In a name, `*` stands for any text and `#` for a
 * number. A leading `!` excludes paths, and the last matching pattern decides, as in a `.gitignore`:
 * `['node-#', '!node-#/manifests/*']`.
 */
export type PathPatterns = readonly string[];

export interface FolderContent {
  /** Relative paths. A folder stands for its content, unless it has other paths too. */
  readonly selected: readonly string[];
  readonly others: readonly string[];
}

/** Divides the content of a folder, which may be missing. An empty folder on a pattern's path is selected. */
export async function divideFolder(
  disk: Disk,
  folder: string,
  patterns: PathPatterns,
): Promise<FolderContent> {
  const rules = patterns.map((pattern) => ({
    isSelected: !pattern.startsWith('!'),
    names: pattern.replace(/^!/, '').split('/').map(compileName),
  }));
  async function divide(path: readonly string[]): Promise<FolderContent> {
    const related = rules.filter(({ names }) =>
      path.every((name, depth) => names[depth]?.test(name) ?? true),
    );
    const hasRulesBelow = path.length === 0 || related.some(({ names }) => names.length > path.length);
    const children = hasRulesBelow ? await listIfFolder(disk, [folder, ...path].join('/')) : undefined;
    const whole = path.length === 0 ? [] : [path.join('/')];
    if (children === undefined)
      return related.findLast(({ names }) => names.length <= path.length)?.isSelected === true
        ? { selected: whole, others: [] }
        : { selected: [], others: whole };
    const parts = await Promise.all(children.map((name) => divide([...path, name])));
    const others = parts.flatMap((part) => part.others);
    const isWhole = others.length === 0 && path.length > 0;
    return { selected: isWhole ? whole : parts.flatMap((part) => part.selected), others };
  }
  return divide([]);
}

function compileName(pattern: string): RegExp {
  const literal = pattern.replace(/[$()+.?[\\\]^{|}]/g, '\\$&');
  return new RegExp(`^${literal.replaceAll('*', '.*').replaceAll('#', '\\d+')}$`, 's');
}

async function listIfFolder(disk: Disk, path: string): Promise<string[] | undefined> {
  try {
    return await disk.list(path);
  } catch (error) {
    if (error instanceof DiskError && ['notFound', 'notDirectory'].includes(error.code)) return undefined;
    throw error;
  }
}

/** Names the first few paths, for a message. */
export function describePaths(paths: readonly string[]): string {
  const shownMax = 3;
  const rest = paths.length > shownMax ? ` and ${paths.length - shownMax} more` : '';
  return `${paths.slice(0, shownMax).join(', ')}${rest}`;
}

/** Rejects unless the folder is missing, or contains only paths that `allowed` selects. */
export async function requireEmptyFolder(disk: Disk, folder: string, allowed: PathPatterns): Promise<void> {
  const { others } = await divideFolder(disk, folder, allowed);
  if (others.length > 0)
    throw new UserFileError(
      { file: folder },
      `the folder contains other files (${describePaths(others)}); choose a new or empty folder`,
    );
}

/** A signature must be this close to the beginning of its file. */
const signatureOffsetMax = 64 * 1024;

/**
 * Rejects if writing to `path` would destroy data: if it is a file that is not empty, and does not contain
 * `signature`. Output that cannot be produced again, such as a backup, has no signature.
 */
export async function requireReplaceableFile(disk: Disk, path: string, signature?: string): Promise<void> {
  if (!(await disk.exists(path)) || !(await disk.fileSize(path))) return;
  if (signature === undefined)
    throw new UserFileError({ file: path }, 'the file already exists; delete it, or choose another name');
  if (!new TextDecoder().decode(await disk.readFile(path, signatureOffsetMax)).includes(signature))
    throw new UserFileError(
      { file: path },
      'the file already exists, and this command did not write it; delete it, or choose another name',
    );
}

/** A type of output that consists of several files. */
export interface OutputKind {
  /** Names the marker, `.kubelab-NAME`, which lists the files. */
  readonly name: string;
  /** Returns the files that a release without markers wrote, or undefined if there is no such output. */
  readonly findUnmarkedFiles: (disk: Disk, folder: string) => Promise<readonly string[] | undefined>;
}

/** The content of files, by relative paths with `/`. */
export type OutputFiles = ReadonlyMap<string, string | Uint8Array>;

/** A folder whose generated files, such as a website or a report, are replaced as a set. */
export class OutputFolder {
  readonly #disk: Disk;
  readonly #resolve: (name: string) => string;
  readonly #marker: string;
  /** The content is undefined for the files of earlier commands. */
  readonly #files = new Map<string, string | Uint8Array | undefined>();
  #lastWrite: Promise<void> = Promise.resolve();

  private constructor(disk: Disk, resolve: (name: string) => string, marker: string) {
    this.#disk = disk;
    this.#resolve = resolve;
    this.#marker = marker;
  }

  /**
   * Changes nothing. Rejects unless the folder has output of this kind, or only hidden files such as `.git`.
   * `resolve` turns a relative path into a path on the disk, and is called before each file is written.
   */
  static async open(disk: Disk, kind: OutputKind, resolve: (name: string) => string): Promise<OutputFolder> {
    const output = new OutputFolder(disk, resolve, `.kubelab-${kind.name}`);
    const markerPath = resolve(output.#marker);
    const names = (await disk.exists(markerPath))
      ? new TextDecoder().decode(await disk.readFile(markerPath)).split(/\r?\n/)
      : await kind.findUnmarkedFiles(disk, resolve('.'));
    if (names === undefined) await requireEmptyFolder(disk, resolve('.'), ['.*']);
    for (const name of names ?? [])
      if (name.split(/[/\\]/).every((part) => !/^\.{0,2}$/.test(part))) output.#files.set(name, undefined);
    return output;
  }

  /**
   * Makes `files` the generated files, which everybody may read. They are written from the last to the first,
   * so list an index before the files that it links to. Overlapping calls take effect in order.
   */
  write(files: OutputFiles): Promise<void> {
    const update = (): Promise<void> => this.#update(files);
    this.#lastWrite = this.#lastWrite.then(update, update);
    return this.#lastWrite;
  }

  async #update(files: OutputFiles): Promise<void> {
    const newNames = [...files.keys()].filter((name) => !this.#files.has(name));
    for (const name of newNames) await requireReplaceableFile(this.#disk, this.#resolve(name));
    for (const name of newNames) this.#files.set(name, undefined);
    // The marker lists a file for as long as the file may exist, in case the command is killed.
    await this.#writeMarker();
    for (const [name, content] of [...files].reverse()) {
      if (this.#files.get(name) === content) continue;
      await this.#writeFile(name, content);
      this.#files.set(name, content);
    }
    const obsoleteNames = [...this.#files.keys()].filter((name) => !files.has(name));
    for (const name of obsoleteNames) await this.#removeFile(name);
    if (obsoleteNames.length > 0) await this.#writeMarker();
  }

  #writeMarker(): Promise<void> {
    return this.#writeFile(this.#marker, [...this.#files.keys()].map((name) => `${name}\n`).join(''));
  }

  async #writeFile(name: string, content: string | Uint8Array): Promise<void> {
    const path = this.#resolve(name);
    await this.#disk.makeDirectory(this.#resolve(parentOf(name)));
    await this.#disk.writeFileAtomic(path, content, { mode: 0o644 });
  }

  /** Also removes the folders that become empty. */
  async #removeFile(name: string): Promise<void> {
    for (let path = name; path !== '.'; path = parentOf(path)) {
      if ((await listIfFolder(this.#disk, this.#resolve(path)))?.length) break;
      await this.#disk.remove(this.#resolve(path));
    }
    this.#files.delete(name);
  }
}

function parentOf(name: string): string {
  return name.includes('/') ? name.slice(0, name.lastIndexOf('/')) : '.';
}
