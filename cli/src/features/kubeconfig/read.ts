import { parseFirstDocument } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import { parseUserFile, readUserBytes, type TlsMaterial } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';

/** Reads a kubeconfig as kubelab and envtest write it: one cluster, one user, embedded certificates. */
export async function readKubeconfig(
  host: CommandHost,
  path: string,
): Promise<{
  readonly server: URL;
  readonly tls: Omit<TlsMaterial, 'identity'>;
  readonly contextCount: number;
}> {
  const bytes = await readUserBytes(host.world.disk, host.resolvePath(path));
  const config = parseUserFile(path, bytes, parseFirstDocument);
  const readField = (listName: string, sectionName: string, name: string): string => {
    const [entry] = isRecord(config) && Array.isArray(config[listName]) ? config[listName] : [];
    const section: unknown = isRecord(entry) ? entry[sectionName] : undefined;
    const value = isRecord(section) ? section[name] : undefined;
    if (typeof value === 'string') return value;
    throw new UsageError(`${path} has no ${listName}[0].${sectionName}.${name}: is it a kubelab kubeconfig?`);
  };
  const readPem = (listName: string, sectionName: string, name: string) =>
    Buffer.from(readField(listName, sectionName, name), 'base64').toString();
  const tls = {
    caPem: readPem('clusters', 'cluster', 'certificate-authority-data'),
    certPem: readPem('users', 'user', 'client-certificate-data'),
    keyPem: readPem('users', 'user', 'client-key-data'),
  };
  const server = new URL(readField('clusters', 'cluster', 'server'));
  const contextCount = isRecord(config) && Array.isArray(config.contexts) ? config.contexts.length : 0;
  return { server, tls, contextCount };
}
