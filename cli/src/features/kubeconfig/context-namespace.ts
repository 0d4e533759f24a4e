import { isObject, parseFirstDocument } from '@kubelab/api';
import { clusterPaths } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { DiskError, parseUserFile, UserFileError } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Returns the namespace of kubectl's current context if that context points to this cluster. Otherwise
 * returns the namespace in the kubeconfig that kubelab generated.
 */
export async function contextNamespace(host: CommandHost, dataDirectory: string): Promise<string> {
  const { kubectlFiles, clusterFile } = await loadKubeconfigs(host, dataDirectory);
  return selectNamespace(
    kubectlFiles.map(({ config }) => config),
    clusterFile.config,
  );
}

/**
 * Returns kubectl's kubeconfig files if their current context points to this cluster, and otherwise the
 * kubeconfig that kubelab generated. The list is empty if the cluster has no readable kubeconfig.
 */
export async function contextFiles(host: CommandHost, dataDirectory: string): Promise<string[]> {
  const { kubectlFiles, clusterFile } = await loadKubeconfigs(host, dataDirectory);
  const { server } = currentContextOf([clusterFile.config]);
  if (server === undefined) return [];
  const usableFiles = kubectlFiles.filter(({ config }) => isObject(config));
  const isSelected = currentContextOf(usableFiles.map(({ config }) => config)).server === server;
  return (isSelected ? usableFiles : [clusterFile]).map(({ path }) => path);
}

async function loadKubeconfigs(host: CommandHost, dataDirectory: string) {
  const { KUBECONFIG, HOME } = host.env;
  const readConfig = async (path: string): Promise<unknown> => {
    try {
      return parseUserFile(path, await host.world.disk.readFile(host.resolvePath(path)), parseFirstDocument);
    } catch (error) {
      // Ignore a missing or invalid kubeconfig. It is optional here, and kubectl reports the problem.
      if (error instanceof DiskError || error instanceof UserFileError) return undefined;
      // Through the `./kubelab` wrapper, the CLI runs in a container that cannot access the user's home
      // directory.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
  };
  const paths = (KUBECONFIG || (HOME ? `${HOME}/.kube/config` : '')).split(':').filter(Boolean);
  const load = async (path: string) => ({ path, config: await readConfig(path) });
  return {
    kubectlFiles: await Promise.all(paths.map(load)),
    clusterFile: await load(clusterPaths(dataDirectory).kubeconfig),
  };
}

/**
 * `kubectlConfigs` are the user's parsed kubeconfig files, and `clusterKubeconfig` is the one that kubelab
 * generated.
 */
export function selectNamespace(kubectlConfigs: readonly unknown[], clusterKubeconfig: unknown): string {
  const [userContext, generatedContext] = [
    currentContextOf(kubectlConfigs),
    currentContextOf([clusterKubeconfig]),
  ];
  const { namespace } = userContext.server === generatedContext.server ? userContext : generatedContext;
  return typeof namespace === 'string' && namespace !== '' ? namespace : 'default';
}

/** If several files have an entry, the first file takes precedence. */
function currentContextOf(configs: readonly unknown[]) {
  const fieldOf = (value: unknown, name: string): unknown => (isObject(value) ? value[name] : undefined);
  const findEntry = (type: string, name: unknown) =>
    fieldOf(
      configs.flatMap((config) => fieldOf(config, `${type}s`)).find((item) => fieldOf(item, 'name') === name),
      type,
    );
  const context = findEntry(
    'context',
    configs.map((config) => fieldOf(config, 'current-context')).find(Boolean),
  );
  return {
    namespace: fieldOf(context, 'namespace'),
    server: fieldOf(findEntry('cluster', fieldOf(context, 'cluster')), 'server'),
  };
}
