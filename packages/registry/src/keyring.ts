import { propertiesOf } from '@kubelab/world/helpers';
import type { Credentials } from './contract.js';
import type { ImageReference } from './reference.js';

/** The decoded data of a Secret of type kubernetes.io/dockerconfigjson or kubernetes.io/dockercfg. */
export type PullSecretData = Readonly<Record<string, string>>;

interface Entry {
  readonly host: string;
  readonly port: string;
  readonly path: string;
  readonly credentials: Credentials;
}

/**
 * Returns the credentials from image pull Secrets that match an image, in the order in which Kubernetes tries
 * them: longer paths first. Several secrets may have credentials for one registry, so that passwords can be
 * rotated without downtime. Throws SyntaxError if a secret is not JSON.
 */
export function credentialsFor(reference: ImageReference, secrets: readonly PullSecretData[]): Credentials[] {
  const entries = secrets.flatMap(parseEntries);
  const keys = [...new Set(entries.map(keyOf))].sort().reverse();
  const sortedEntries = keys.flatMap((key) => entries.filter((entry) => keyOf(entry) === key));
  const matchingEntries = sortedEntries.filter((entry) => matchesImage(entry, reference));
  const isDockerHub = reference.registry === 'docker.io';
  // If no entry matches an image on Docker Hub, fall back to the credentials for index.docker.io.
  const selectedEntries =
    matchingEntries.length > 0 || !isDockerHub
      ? matchingEntries
      : sortedEntries.filter((entry) => keyOf(entry) === 'index.docker.io');
  return selectedEntries.map(({ credentials }) => credentials);
}

const keyOf = ({ host, port, path }: Entry): string => `${host}${port === '' ? '' : `:${port}`}${path}`;

function parseEntries(data: PullSecretData): Entry[] {
  const { '.dockerconfigjson': json, '.dockercfg': legacyJson = '{}' } = data;
  const entries = json === undefined ? JSON.parse(legacyJson) : propertiesOf(JSON.parse(json)).auths;
  return Object.entries(propertiesOf(entries)).flatMap(([key, value]) => {
    const credentials = parseCredentials(propertiesOf(value));
    const [, address = '', rawPath = ''] = /^(?:https?:\/\/)?([^/]*)(\/.*)?$/.exec(key) ?? [];
    const [, host = '', port = ''] = /^(.*?)(?::(\d+))?$/.exec(address) ?? [];
    // Drops the API version: in Docker's config, `https://index.docker.io/v1/` means the whole registry.
    const path = rawPath.replace(/^\/v[12]\//, '/');
    return credentials === undefined ? [] : [{ host, port, path: path === '/' ? '' : path, credentials }];
  });
}

/** `auth` is base64 of `USER:PASSWORD`, and takes precedence over the username and password fields. */
function parseCredentials(value: object): Credentials | undefined {
  const field = (name: string) => String(propertiesOf(value)[name] ?? '');
  const auth = Buffer.from(field('auth'), 'base64').toString('utf8');
  const colon = auth.indexOf(':');
  if (colon >= 0)
    return { username: auth.slice(0, colon), password: auth.slice(colon + 1).replace(/\0+$/, '') };
  const [username, password] = [field('username'), field('password')];
  return username === '' && password === '' ? undefined : { username, password };
}

/**
 * `*.example.com` matches `a.example.com`, but not `example.com`. Paths are compared as text: `/team` matches
 * `/teams/x`.
 */
function matchesImage({ host, port, path }: Entry, { registry, repository }: ImageReference): boolean {
  const [, name = '', registryPort = ''] = /^(.*?)(?::(\d+))?$/.exec(registry) ?? [];
  const [hostPatterns, hostLabels] = [host.split('.'), name.split('.')];
  return (
    port === registryPort &&
    hostPatterns.length === hostLabels.length &&
    `/${repository}`.startsWith(path) &&
    hostPatterns.every((pattern, index) => globToRegExp(pattern).test(hostLabels[index] ?? ''))
  );
}

const globToRegExp = (pattern: string): RegExp =>
  new RegExp(
    `^${pattern
      .replace(/[^*?\w-]/g, '\\$&')
      .replaceAll('*', '.*')
      .replaceAll('?', '.')}$`,
  );
