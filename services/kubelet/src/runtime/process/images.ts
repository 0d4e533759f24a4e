import { DiskError, parseJsonText, parseUserFile, readUserBytes, type World } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';

/**
 * A container image: either an OCI image, or an entry of the catalogue of built-in images, described by
 * `images/NAME/image.json`. In image.json, `${IMAGE_DIR}` stands for the image's folder and `${NODE}` for
 * this Node.js.
 */
export interface Image {
  readonly entrypoint: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly workingDir: string;
  /** Default arguments. */
  readonly cmd?: readonly string[];
  /**
   * Only for images of the catalogue without an entrypoint: the program to run if the container's first
   * argument starts with `-`.
   */
  readonly optionsTo?: readonly string[];
  /** Only for images of the catalogue: the entrypoint reads POD_IP, POD_NAME or NODE_NAME. */
  readonly needsExtraEnvs?: boolean;
  /** Only for OCI images: the user as `USER[:GROUP]`. */
  readonly user?: string;
  /** Only for OCI images: the path of the unpacked root filesystem. */
  readonly rootfs?: string;
  /** Only for built-in images under their own names: the folder with their files. */
  readonly folder?: string;
  /** The image's STOPSIGNAL, such as `SIGQUIT`, `QUIT` or `3`. */
  readonly stopSignal?: string;
  /** Paths that are writable in its containers, also with a read-only root filesystem. */
  readonly volumes?: readonly string[];
  /** The reference with the digest, such as `docker.io/library/nginx@sha256:...`. */
  readonly imageRef?: string;
  /**
   * Hashes of the credentials with which the image was pulled (pull-records.ts). Omitted if any pod may use
   * the image.
   */
  readonly pulledWith?: readonly string[];
  /** The compressed size of its layers. */
  readonly sizeBytes?: number;
}

/** `docker.io/library/busybox:1.36` -> `busybox`. The catalogue has neither registries nor tags. */
export function imageName(reference: string): string {
  const [withoutDigest = ''] = reference.split('@');
  const lastSlash = withoutDigest.lastIndexOf('/');
  const colonIndex = withoutDigest.indexOf(':', lastSlash + 1);
  const name = colonIndex < 0 ? withoutDigest : withoutDigest.slice(0, colonIndex);
  return name.replace(/^(docker\.io|index\.docker\.io)\//, '').replace(/^library\//, '');
}

/** Returns the built-in image that resembles a registry's image, if there is one. Pure. */
export function builtInAlternativeOf(reference: string): string | undefined {
  const name = imageName(reference);
  return name === 'busybox' || name === 'node' ? `kubelab/${name}` : undefined;
}

/**
 * Returns a container's command. The container's `command` overrides the image's entrypoint, and `args`
 * replace the image's default arguments. The command line is `fromImage` (from the image) followed by
 * `fromSpec` (from the container spec). Pure.
 */
export function commandOf(
  image: Image,
  { command, args }: { readonly command: readonly string[]; readonly args: readonly string[] },
): { readonly fromImage: readonly string[]; readonly fromSpec: readonly string[] } {
  if (command.length > 0) return { fromImage: [], fromSpec: [...command, ...args] };
  if (args.length === 0) return { fromImage: [...image.entrypoint, ...(image.cmd ?? [])], fromSpec: [] };
  const startsWithOption = image.entrypoint.length === 0 && args[0]?.startsWith('-') === true;
  return { fromImage: startsWithOption ? (image.optionsTo ?? []) : image.entrypoint, fromSpec: args };
}

/** Looks up kubelab's built-in images, which run programs of this machine. */
export class ImageCatalogue {
  readonly #world: World;
  readonly #directory: string;
  readonly #nodePath: string;

  constructor(world: World, options: { readonly directory: string; readonly node: string }) {
    this.#world = world;
    this.#directory = options.directory;
    this.#nodePath = options.node;
  }

  /**
   * Like `findBuiltIn`, but also accepts `busybox` and `node`. This is for the process runtime, where every
   * container is a program of this machine.
   */
  async find(reference: string): Promise<Image | undefined> {
    const image = await this.findBuiltIn(reference);
    const alternativeName = builtInAlternativeOf(reference);
    if (image !== undefined || alternativeName === undefined) return image;
    const alternative = await this.findBuiltIn(alternativeName);
    if (alternative === undefined) return undefined;
    const { folder: _, ...withoutFiles } = alternative;
    return withoutFiles;
  }

  /** Returns undefined if there is no image of that name. Rejects if its description cannot be read. */
  async findBuiltIn(reference: string): Promise<Image | undefined> {
    const name = imageName(reference);
    if (!/^[a-z0-9]+([._/-][a-z0-9]+)*$/.test(name)) return undefined;
    const folder = `${this.#directory}/${name}`;
    const path = `${folder}/image.json`;
    let description: unknown;
    try {
      description = parseUserFile(path, await readUserBytes(this.#world.disk, path), parseJsonText);
    } catch (error) {
      if (error instanceof DiskError && (error.code === 'notFound' || error.code === 'notDirectory'))
        return undefined;
      throw error;
    }
    const expandPlaceholders = (value: string) =>
      value.replace(/\$\{IMAGE_DIR\}/g, folder).replace(/\$\{NODE\}/g, this.#nodePath);
    return { folder, ...parseImage(description, path, expandPlaceholders) };
  }
}

function parseImage(value: unknown, path: string, expandPlaceholders: (text: string) => string): Image {
  const readField = (name: string): unknown => propertiesOf(value)[name];
  const env = readField('env') ?? {};
  const readStringList = (name: string): string[] => {
    const list = readField(name) ?? [];
    if (!Array.isArray(list)) throw new Error(`${path} is not a valid image: ${name} must be a list`);
    return list.map((part) => expandPlaceholders(String(part)));
  };
  if (typeof env !== 'object' || env === null)
    throw new Error(`${path} is not a valid image: env must be an object`);
  return {
    entrypoint: readStringList('entrypoint'),
    cmd: readStringList('cmd'),
    optionsTo: readStringList('optionsTo'),
    ...(readField('needsExtraEnvs') === true ? { needsExtraEnvs: true } : {}),
    env: Object.fromEntries(
      Object.entries(env).map(([key, text]) => [key, expandPlaceholders(String(text))]),
    ),
    workingDir: expandPlaceholders(String(readField('workingDir') ?? '')),
  };
}
