import { dirname, resolve } from 'node:path';
import { isObject, parseFirstDocument } from '@kubelab/api';
import { type Disk, DiskError, readPemFile, readUserFile, UserFileError, withFileName } from '@kubelab/world';

type Fields = Readonly<Record<string, unknown>>;

/** The current context of a kubeconfig, with the contents of the files that it names. */
export interface KubeconfigContext {
  /** The apiserver's URL, without a trailing slash. */
  readonly server: string;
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

/**
 * Reads the current context of a kubeconfig file. Rejects with UserFileError if the file is unreadable or
 * invalid. Format: https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/
 */
export async function readKubeconfig(disk: Pick<Disk, 'readFile'>, path: string): Promise<KubeconfigContext> {
  try {
    return await readCurrentContext(disk, path);
  } catch (error) {
    if (error instanceof DiskError) throw new UserFileError({ file: path }, error.message, { cause: error });
    throw withFileName(path, error);
  }
}

async function readCurrentContext(disk: Pick<Disk, 'readFile'>, path: string): Promise<KubeconfigContext> {
  const config = parseFirstDocument(await readUserFile(disk, path));
  if (!isObject(config)) throw configError('this is not a kubeconfig');
  const contextName = stringField(config, 'current-context');
  if (contextName === undefined)
    throw configError("it has no current-context; 'kubectl config use-context' sets it");
  const context = findNamedEntry(config, 'context', contextName);
  const cluster = findNamedEntry(config, 'cluster', stringField(context, 'cluster') ?? '');
  const userName = stringField(context, 'user');
  const user = userName === undefined ? {} : findNamedEntry(config, 'user', userName);
  for (const [field, hint] of Object.entries(unsupportedFieldHints))
    if (user[field] || cluster[field]) throw configError(`"${field}" is not supported: ${hint}`);
  const server = stringField(cluster, 'server') ?? '';
  if (!server.startsWith('https://') || !URL.canParse(server))
    throw configError('the server of the cluster must be a URL like https://127.0.0.1:6443');
  const resolvePathField = (fields: Fields, name: string) => {
    const filePath = stringField(fields, name);
    return filePath === undefined ? undefined : resolve(dirname(path), filePath);
  };
  const readPem = async (fields: Fields, name: string) => {
    const base64Data = stringField(fields, `${name}-data`);
    const filePath = resolvePathField(fields, name);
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
    serverName: stringField(cluster, 'tls-server-name'),
    skipsVerification: cluster['insecure-skip-tls-verify'] === true,
    caPem: await readPem(cluster, 'certificate-authority'),
    certPem,
    keyPem,
    token: stringField(user, 'token'),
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

function findNamedEntry(config: Fields, kind: 'context' | 'cluster' | 'user', name: string): Fields {
  const entries: unknown = config[`${kind}s`];
  const entry: unknown = Array.isArray(entries) ? entries.find((item) => item?.name === name) : undefined;
  if (!isObject(entry)) throw configError(`it has no ${kind} "${name}"`);
  const fields = entry[kind];
  return isObject(fields) ? fields : {};
}
