import { dirname, resolve } from 'node:path';
import { isObject, parseFirstDocument } from '@kubelab/api';
import { type Disk, DiskError, readPemFile, readUserFile, UserFileError, withFileName } from '@kubelab/world';

type Fields = Readonly<Record<string, unknown>>;

/** The current context of a kubeconfig, with the contents of the files that it names. */
export interface KubeconfigContext {
  /** The apiserver's URL, without a trailing slash. */
  readonly server: string;
  readonly namespace: string | undefined;
  readonly serverName: string | undefined;
  readonly skipsVerification: boolean;
  readonly caPem: string | undefined;
  readonly certPem: string | undefined;
  readonly keyPem: string | undefined;
  readonly token: string | undefined;
  /** An absolute path. It takes precedence over `token`. */
  readonly tokenFile: string | undefined;
}

const credentialsHint = 'give the user a client certificate, a token or a tokenFile instead';
/**
 * Unsupported kubeconfig fields, each with a hint for the user. They change the client's identity or its
 * route to the server, so they cause an error instead of being ignored.
 */
const unsupportedFieldHints: Readonly<Record<string, string>> = {
  exec: `credential plugins are not supported; ${credentialsHint}`,
  'auth-provider': credentialsHint,
  username: credentialsHint,
  as: 'use the credentials of that user',
  'proxy-url': 'name a server that can be reached without a proxy',
};

/** A file, or one of its entries. Relative paths in `fields` start at `directory`. */
interface Section {
  readonly fields: Fields;
  readonly directory: string;
}

/**
 * Reads the current context of a kubeconfig. Of several files, the first one that has an entry counts, as in
 * KUBECONFIG. Rejects with UserFileError if a file is unreadable or invalid.
 * Format: https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/
 */
export async function readKubeconfig(
  disk: Pick<Disk, 'readFile'>,
  ...paths: readonly string[]
): Promise<KubeconfigContext> {
  const files = await Promise.all(paths.map((path) => namingFile(path, readConfigFile(disk, path))));
  return namingFile(paths.join(':'), readCurrentContext(disk, files));
}

async function namingFile<T>(file: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof DiskError) throw new UserFileError({ file }, error.message, { cause: error });
    throw withFileName(file, error);
  }
}

async function readConfigFile(disk: Pick<Disk, 'readFile'>, path: string): Promise<Section> {
  const fields = parseFirstDocument(await readUserFile(disk, path));
  if (!isObject(fields)) throw configError('this is not a kubeconfig');
  return { fields, directory: dirname(path) };
}

async function readCurrentContext(
  disk: Pick<Disk, 'readFile'>,
  files: readonly Section[],
): Promise<KubeconfigContext> {
  const contextName = files.map(({ fields }) => stringField(fields, 'current-context')).find(Boolean);
  if (contextName === undefined)
    throw configError("it has no current-context; 'kubectl config use-context' sets it");
  const context = findNamedEntry(files, 'context', contextName).fields;
  const cluster = findNamedEntry(files, 'cluster', stringField(context, 'cluster') ?? '');
  const userName = stringField(context, 'user');
  const user: Section =
    userName === undefined ? { fields: {}, directory: '' } : findNamedEntry(files, 'user', userName);
  for (const [field, hint] of Object.entries(unsupportedFieldHints))
    if (user.fields[field] || cluster.fields[field])
      throw configError(`"${field}" is not supported: ${hint}`);
  const server = stringField(cluster.fields, 'server') ?? '';
  if (!server.startsWith('https://') || !URL.canParse(server))
    throw configError('the server of the cluster must be a URL like https://127.0.0.1:6443');
  const resolvePathField = ({ fields, directory }: Section, name: string) => {
    const filePath = stringField(fields, name);
    return filePath === undefined ? undefined : resolve(directory, filePath);
  };
  const readPem = async (section: Section, name: string) => {
    const base64Data = stringField(section.fields, `${name}-data`);
    const filePath = resolvePathField(section, name);
    const pem =
      base64Data === undefined ? filePath && (await readPemFile(disk, filePath)) : decodeBase64(base64Data);
    if (pem !== undefined && !pem.includes('-----BEGIN '))
      throw configError(`"${name}" is not in PEM format`);
    return pem;
  };
  const [certPem, keyPem] = [await readPem(user, 'client-certificate'), await readPem(user, 'client-key')];
  if ((certPem === undefined) !== (keyPem === undefined))
    throw configError('the user needs both "client-certificate" and "client-key"');
  return {
    server: server.replace(/\/+$/, ''),
    namespace: stringField(context, 'namespace'),
    serverName: stringField(cluster.fields, 'tls-server-name'),
    skipsVerification: cluster.fields['insecure-skip-tls-verify'] === true,
    caPem: await readPem(cluster, 'certificate-authority'),
    certPem,
    keyPem,
    token: stringField(user.fields, 'token'),
    tokenFile: resolvePathField(user, 'tokenFile'),
  };
}

const configError = (reason: string) => new UserFileError({}, reason);
const decodeBase64 = (base64: string) => Buffer.from(base64, 'base64').toString();

function stringField(fields: Fields, name: string): string | undefined {
  const value = fields[name] ?? '';
  if (typeof value !== 'string') throw configError(`"${name}" must be a string`);
  return value === '' ? undefined : value;
}

function findNamedEntry(
  files: readonly Section[],
  kind: 'context' | 'cluster' | 'user',
  name: string,
): Section {
  for (const { fields: config, directory } of files) {
    const entries: unknown = config[`${kind}s`];
    const entry: unknown = Array.isArray(entries) ? entries.find((item) => item?.name === name) : undefined;
    if (!isObject(entry)) continue;
    const fields = entry[kind];
    return { fields: isObject(fields) ? fields : {}, directory };
  }
  throw configError(`it has no ${kind} "${name}"`);
}
