import { kinds as builtInKinds, type KubeObject, oldestVersion } from '@kubelab/api';
import { buildKustomization, createFileReader, KubectlError } from '@kubelab/kubectl';
import { parseUserFile, UserFileError } from '@kubelab/world';
import { type Chart, objectsToInstall, parseObjects, type Renderer } from '../file/manifests.js';
import type { TestHost } from '../host.js';
import { runTool, type ToolCall, ToolError } from './user-tools.js';

/**
 * Renders the Helm charts, kustomizations and standard input of a failover test. Results are cached, so that
 * planning and running the test use the same objects.
 */
export function createRenderer(host: TestHost, versionFlag?: string): Renderer {
  const renderCache = new Map<string, Promise<KubeObject[]>>();
  const renderOnce = (key: string, render: () => Promise<KubeObject[]>): Promise<KubeObject[]> => {
    const result = renderCache.get(key) ?? render();
    renderCache.set(key, result);
    return result;
  };
  return {
    readStandardInput: () =>
      renderOnce('-', async () => parseUserFile('standard input', await host.readStdin(), parseObjects)),
    renderKustomization: (path) => renderOnce(path, () => renderKustomization(host, path)),
    renderChart: (chart) => {
      const toolCall = buildHelmCall(
        chart,
        versionFlag ?? chart.kubernetesVersion ?? `1.${oldestVersion.minor}`,
      );
      return renderOnce(JSON.stringify(toolCall), () =>
        renderWithTool(host, toolCall, chart.path, 'cannot render the chart'),
      );
    },
  };
}

function buildHelmCall({ release, path, namespace, values, set }: Chart, version: string): ToolCall {
  // Charts test for entries such as policy/v1/PodDisruptionBudget, which Helm knows only from a cluster.
  const kinds = builtInKinds.map((info) => [info.group, info.version, info.kind].filter(Boolean).join('/'));
  // Helm reads the list of files as CSV.
  const valuesFiles = values.map((file) => (/[",]/.test(file) ? `"${file.replaceAll('"', '""')}"` : file));
  return {
    tool: 'helm',
    parameters: [release, path, namespace, valuesFiles.join(), set.join(), version, kinds.join()],
  };
}

/**
 * Tries kubelab's built-in kustomize first. If that fails, for example on a field that it does not implement,
 * falls back to the user's `kubectl kustomize`.
 */
async function renderKustomization(host: TestHost, path: string): Promise<KubeObject[]> {
  const context = { readFiles: createFileReader(host.world.disk, (name) => name) };
  try {
    return objectsToInstall(await buildKustomization({ context, warn: host.terminal.progress }, path), path);
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error;
    return renderWithTool(host, { tool: 'kustomize', parameters: [path] }, path, error.message);
  }
}

async function renderWithTool(
  host: TestHost,
  toolCall: ToolCall,
  file: string,
  errorPrefix: string,
): Promise<KubeObject[]> {
  try {
    return parseUserFile(`the rendered ${file}`, await runTool(host, toolCall), parseObjects);
  } catch (error) {
    throw error instanceof ToolError
      ? new UserFileError({ file }, `${errorPrefix}; ${error.message}`)
      : error;
  }
}
