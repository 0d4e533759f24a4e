import { isObject, parseFirstDocument } from '@kubelab/api';
import { clusterPaths } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { DiskError, parseUserFile, UserFileError } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Returns the namespace of kubectl's current context if that leads to this cluster, and otherwise that of the
 * cluster's own kubeconfig.
 */
export async function contextNamespace(host: CommandHost, dataDirectory: string): Promise<string> {
  const { KUBECONFIG, HOME } = host.env;
  const read = async (path: string): Promise<unknown> => {
    try {
      return parseUserFile(path, await host.world.disk.readFile(host.resolvePath(path)), parseFirstDocument);
    } catch (error) {
      // kubelab does not need the file, and kubectl reports what is wrong with it.
      if (error instanceof DiskError || error instanceof UserFileError) return undefined;
      // The container of `./kubelab` does not see the user's home.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
  };
  const paths = (KUBECONFIG || (HOME ? `${HOME}/.kube/config` : '')).split(':').filter(Boolean);
  return selectNamespace(
    await Promise.all(paths.map(read)),
    await read(clusterPaths(dataDirectory).kubeconfig),
  );
}

/** `kubectlConfigs` are kubectl's files, and `clusterKubeconfig` is the cluster's. */
export function selectNamespace(kubectlConfigs: readonly unknown[], clusterKubeconfig: unknown): string {
  const [current, generated] = [currentContextOf(kubectlConfigs), currentContextOf([clusterKubeconfig])];
  const { namespace } = current.server === generated.server ? current : generated;
  return typeof namespace === 'string' && namespace !== '' ? namespace : 'default';
}

/** If several files have an entry, the first file takes precedence. */
function currentContextOf(files: readonly unknown[]) {
  const field = (value: unknown, name: string): unknown => (isObject(value) ? value[name] : undefined);
  const entry = (type: string, name: unknown) =>
    field(
      files.flatMap((file) => field(file, `${type}s`)).find((item) => field(item, 'name') === name),
      type,
    );
  const context = entry('context', files.map((file) => field(file, 'current-context')).find(Boolean));
  return {
    namespace: field(context, 'namespace'),
    server: field(entry('cluster', field(context, 'cluster')), 'server'),
  };
}
