/** A parsed, fully qualified image name. */
export interface ImageReference {
  /** `docker.io`, `ghcr.io`, `localhost:5000`. */
  readonly registry: string;
  /** `library/nginx` */
  readonly repository: string;
  readonly tag: string | undefined;
  /** `sha256:...`. It takes precedence over the tag. */
  readonly digest: string | undefined;
}

/** The text is not a valid image name. The messages are Docker's. */
export class ImageNameError extends Error {
  override readonly name = 'ImageNameError';
}

/** The grammar of Docker's names (distribution/reference). */
const pathComponent = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const repositoryPattern = new RegExp(`^${pathComponent}(?:/${pathComponent})*$`);
const domainLabel = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])';
const registryPattern = new RegExp(
  `^(?:${domainLabel}(?:\\.${domainLabel})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?$`,
);
const tagPattern = /^\w[\w.-]{0,127}$/;
const digestPattern = /^(?:sha256:[a-f0-9]{64}|sha512:[a-f0-9]{128})$/;
const nameCharactersMax = 255;

/**
 * Whether `text` is a SHA-256 or SHA-512 digest. Returns false for non-strings, which a registry's JSON may
 * contain.
 */
export const isDigest = (text: string): boolean => typeof text === 'string' && digestPattern.test(text);

/**
 * Completes a name as Kubernetes does: `nginx` is `docker.io/library/nginx:latest`. The part before
 * the first slash is a registry if it contains a dot, a colon or a capital letter, or is
 * `localhost`. Throws ImageNameError.
 */
export function parseReference(text: string): ImageReference {
  const atIndex = text.indexOf('@');
  const digest = atIndex < 0 ? undefined : text.slice(atIndex + 1);
  const nameAndTag = atIndex < 0 ? text : text.slice(0, atIndex);
  const colonIndex = nameAndTag.indexOf(':', nameAndTag.lastIndexOf('/') + 1);
  const path = colonIndex < 0 ? nameAndTag : nameAndTag.slice(0, colonIndex);
  const tag = colonIndex < 0 ? undefined : nameAndTag.slice(colonIndex + 1);
  const { registry, repository } = splitRegistry(path);
  if (!repositoryPattern.test(repository) && repositoryPattern.test(repository.toLowerCase()))
    throw new ImageNameError(`invalid reference format: repository name (${repository}) must be lowercase`);
  const isValid =
    repositoryPattern.test(repository) &&
    registryPattern.test(registry) &&
    (tag === undefined || tagPattern.test(tag)) &&
    (digest === undefined || isDigest(digest));
  if (!isValid) throw new ImageNameError('invalid reference format');
  if (registry.length + 1 + repository.length > nameCharactersMax)
    throw new ImageNameError(`repository name must not be more than ${nameCharactersMax} characters`);
  return { registry, repository, tag: tag ?? (digest === undefined ? 'latest' : undefined), digest };
}

function splitRegistry(path: string): Pick<ImageReference, 'registry' | 'repository'> {
  const slashIndex = path.indexOf('/');
  const firstComponent = path.slice(0, Math.max(0, slashIndex));
  const isRegistry = slashIndex > 0 && (/[.:A-Z]/.test(firstComponent) || firstComponent === 'localhost');
  const registry = isRegistry ? firstComponent : 'docker.io';
  const repository = isRegistry ? path.slice(slashIndex + 1) : path;
  if (registry !== 'docker.io' && registry !== 'index.docker.io') return { registry, repository };
  return {
    registry: 'docker.io',
    repository: repository.includes('/') ? repository : `library/${repository}`,
  };
}

/** Returns the complete name: `docker.io/library/nginx:latest`. */
export function formatReference({ registry, repository, tag, digest }: ImageReference): string {
  const suffix = `${tag === undefined ? '' : `:${tag}`}${digest === undefined ? '' : `@${digest}`}`;
  return `${registry}/${repository}${suffix}`;
}

/** Returns the name as people write it: `nginx:1.27` for `docker.io/library/nginx:1.27`. */
export function familiarName(name: string): string {
  return name.replace(/^docker\.io\//, '').replace(/^library\//, '');
}
