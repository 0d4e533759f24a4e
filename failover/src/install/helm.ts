/**
 * Runs the user's Helm against a temporary cluster. A post-renderer lets the test adapt what Helm has
 * rendered, before Helm applies it. The post-renderer is a script that exchanges two files with this process:
 *
 *     the script writes    `rendered`
 *     this process writes  `adapted`
 */
import { join } from 'node:path';
import { clusterPaths } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { readUserFile } from '@kubelab/world/user-file';
import type { VersionFault } from '../contract.js';
import type { Session } from '../session.js';
import type { Chart } from './contract.js';
import { requireNewRevision, requireTestCluster } from './helm-target.js';
import { chartParameters, runTool, type ToolCall, ToolError } from './user-tools.js';

const pollIntervalMs = 50;
const postRendererScript = `cd "\${0%/*}" && cat >input && mv input rendered || exit
until [ -f adapted ]; do [ -f "$0" ] && sleep 0.05 || exit; done
cat adapted && rm adapted
`;
/** A post-renderer is a program in Helm 3, and a plugin in Helm 4. With this plugin, `sh` means the same. */
const pluginYaml = `apiVersion: v1
type: postrenderer/v1
name: sh
version: 1.0.0
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: sh
`;

export interface HelmCall {
  readonly operation: 'install' | VersionFault;
  readonly chart: Chart;
  /** Gets and returns YAML documents. They include the hooks only in Helm 4. A rollback renders nothing. */
  readonly adapt: (rendered: string) => Promise<string>;
}

/**
 * Rejects with UsageError if Helm fails, and with WrongClusterError unless it acts on the test's cluster. The
 * session's signal kills Helm.
 */
export async function runHelm(session: Session, { operation, chart, adapt }: HelmCall): Promise<void> {
  const { host } = session;
  const { disk, timers } = host.world;
  const { dataDirectory } = (await session.access.read()).cluster;
  const { kubeconfig } = clusterPaths(dataDirectory);
  const folder = join(dataDirectory, 'helm');
  const script = join(folder, 'post-renderer');
  await disk.makeDirectory(join(folder, 'plugins/sh'));
  await disk.writeFileAtomic(join(folder, 'plugins/sh/plugin.yaml'), pluginYaml);
  await disk.writeFileAtomic(script, postRendererScript);
  const env = {
    ...Object.fromEntries(Object.entries(host.env).filter(([name]) => name !== 'HELM_DEBUG')),
    KUBECONFIG: kubeconfig,
    KUBECACHEDIR: join(dataDirectory, 'helm-cache'),
    HELM_DRIVER: 'secret',
    HELM_PLUGINS: join(folder, 'plugins'),
  };
  const stop = new AbortController();
  const signal = AbortSignal.any([session.signal, stop.signal]);
  const run = (tool: ToolCall['tool'], release: string): Promise<Uint8Array> => {
    const parameters = [...chartParameters({ ...chart, release }), script, kubeconfig];
    return runTool({ ...host, env }, { tool, parameters, signal });
  };
  const helm = requireTestCluster(session, chart.namespace, (release) => run('release-get', release)).then(
    () => requireNewRevision(session, chart, () => run(`release-${operation}`, chart.release)),
  );
  const exited = Promise.allSettled([helm]).then(() => stop.abort());
  try {
    for (; !stop.signal.aborted; await timers.sleep(pollIntervalMs)) {
      if (!(await disk.exists(join(folder, 'rendered')))) continue;
      const rendered = await readUserFile(disk, join(folder, 'rendered'));
      await disk.remove(join(folder, 'rendered'));
      await disk.writeFileAtomic(join(folder, 'adapted'), await adapt(rendered));
    }
    await helm;
  } catch (error) {
    throw error instanceof ToolError ? new UsageError(error.message) : error;
  } finally {
    stop.abort();
    // Without its file, a waiting script exits, and closes the pipes that it shares with Helm.
    await disk.remove(folder);
    await exited;
  }
}
