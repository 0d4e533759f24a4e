import type { CommandHost } from '../../host/command-host.js';

/** Returns the value of `--namespace`, or else the namespace that kubectl would use. */
export async function resolveNamespace(
  host: CommandHost,
  dataDirectory: string,
  namespaceFlag: string | undefined,
): Promise<string> {
  if (namespaceFlag !== undefined) return namespaceFlag;
  if (host.simulatedCluster !== undefined) return host.simulatedCluster.namespace ?? 'default';
  const { contextNamespace } = await import('./context-namespace.js');
  return contextNamespace(host, dataDirectory);
}

/**
 * Like `resolveNamespace`, for commands that read a named object. Scripts for kubelab 0.11 and earlier expect
 * `default`, so `default` is used if the object exists there but not in the context's namespace. `objects`
 * are the candidates, as KIND/NAME.
 */
export async function resolveObjectNamespace(
  host: CommandHost,
  dataDirectory: string,
  namespaceFlag: string | undefined,
  objects: readonly string[],
): Promise<string> {
  const namespace = await resolveNamespace(host, dataDirectory, namespaceFlag);
  if (namespaceFlag !== undefined || namespace === 'default' || objects.length === 0) return namespace;
  const { isOnlyInDefault } = await import('./default-fallback.js');
  if (!(await isOnlyInDefault(host, dataDirectory, { namespace, objects }))) return namespace;
  host.terminal.progress(`${objects.join(' or ')} is not in namespace ${namespace}; using namespace default`);
  return 'default';
}
