/**
 * Runs the user's Helm, kubectl, Docker and Podman. In Compose, these programs are outside the container of
 * this command, so the wrappers (./kubelab, kubelab.cmd) run them. They share the folder $KUBELAB_TOOLS:
 *
 *     the command writes   1, 2, ... (the parameters), and then `request` (the name of the tool)
 *     the wrapper writes   `stdout` and `stderr`, and then `code`
 *
 * The wrappers have their own copy of the command lines, so a request cannot name another program or flag.
 */
import { join } from 'node:path';
import { openImageFile } from '@kubelab/registry';
import { findProgramIn } from '@kubelab/world';
import { readUserFile, userFileBytesMax } from '@kubelab/world/user-file';
import type { TestHost } from '../host.js';
import type { Chart } from './contract.js';

export const toolCommands = {
  helm: 'helm template --include-crds --skip-tests --namespace=$3 --values=$4 --set=$5 --kube-version=$6 --api-versions=$7 -- $1 $2',
  'helm-upgrade':
    'helm template --is-upgrade --include-crds --skip-tests --namespace=$3 --values=$4 --set=$5 --kube-version=$6 --api-versions=$7 -- $1 $2',
  kustomize: 'kubectl kustomize -- $1',
  'kustomize-build': 'kustomize build -- $1',
  'docker-pull': 'docker pull --quiet -- $1',
  'docker-save': 'docker save -- $1',
  'podman-save': 'podman save -- $1',
} as const;

/** The wrappers lack these commands, which act on the temporary cluster of the kubeconfig $7 (helm.ts). */
const releaseCommands = {
  'release-get': 'helm get manifest --kubeconfig=$7 --namespace=$3 -- $1',
  'release-install':
    'helm install --kubeconfig=$7 --timeout=1h --namespace=$3 --values=$4 --set=$5 --post-renderer=sh --post-renderer-args=$6 -- $1 $2',
  'release-upgrade':
    'helm upgrade --kubeconfig=$7 --timeout=1h --reset-values --namespace=$3 --values=$4 --set=$5 --post-renderer=sh --post-renderer-args=$6 -- $1 $2',
  'release-rollback': 'helm rollback --kubeconfig=$7 --timeout=1h --namespace=$3 -- $1 1',
} as const;
const commands = { ...toolCommands, ...releaseCommands };

/** These variables override a kubeconfig, or select the cluster in which a CI job runs. */
const clusterVariablePattern = /^(HELM_KUBE|KUBERNETES_(SERVICE_|MASTER$))/;
/** The commands that only render get this kubeconfig, because they need no cluster. */
const missingKubeconfig = '/nonexistent/kubeconfig';

const notInstalledCode = 127;
const errorLengthMax = 2_000;
const stderrLengthMax = 262_144;
const toolTimeoutMs = 30 * 60_000;
const pollIntervalMs = 100;

export interface ToolCall {
  readonly tool: keyof typeof commands;
  readonly parameters: readonly string[];
  readonly signal?: AbortSignal;
}

export class ToolError extends Error {
  override readonly name = 'ToolError';
  readonly isInstalled: boolean;

  constructor({ tool }: ToolCall, code: number | null, stderr: string) {
    const [program, verb] = commands[tool].split(' ');
    // Some builds of kubectl print errors as log records. Helm logs warnings before its error.
    const detail =
      withoutImmutableValues(tool in releaseCommands ? stderr.replace(/^.*?^Error: /ms, '') : stderr)
        .replace(/^E\d{4} .*"command failed" err=/m, '')
        .trim()
        .slice(-errorLengthMax) || `exit code ${code}`;
    super(
      code === notInstalledCode
        ? `${program} is not on your PATH; install it, and try again`
        : `${program} ${verb} failed: ${detail}`,
    );
    this.isInstalled = code !== notInstalledCode;
  }
}

/** The API quotes the whole value, such as a pod template with the passwords in its environment. */
export function withoutImmutableValues(message: string): string {
  return message.replace(/Invalid value: .*?: (?=field is immutable)/g, '');
}

/** The first five parameters of Helm's commands. */
export function chartParameters({ release, path, namespace, values, set }: Chart): string[] {
  // Helm reads the list of files as CSV.
  const valuesFiles = values.map((file) => (/[",]/.test(file) ? `"${file.replaceAll('"', '""')}"` : file));
  return [release, path, namespace, valuesFiles.join(), set.join()];
}

export function usesWrapper({ env }: TestHost): boolean {
  return env.KUBELAB_TOOLS !== undefined;
}

/** Yields the standard output. Throws ToolError. Only one call may run at a time. */
export function streamTool(host: TestHost, toolCall: ToolCall): AsyncGenerator<Uint8Array> {
  const folder = host.env.KUBELAB_TOOLS;
  return folder === undefined ? runDirectly(host, toolCall) : runInWrapper(host, folder, toolCall);
}

export async function runTool(host: TestHost, toolCall: ToolCall): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let totalBytes = 0;
  for await (const chunk of streamTool(host, toolCall)) {
    totalBytes += chunk.length;
    if (totalBytes > userFileBytesMax) throw new ToolError(toolCall, null, 'its output is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function* runDirectly(host: TestHost, toolCall: ToolCall): AsyncGenerator<Uint8Array> {
  const [program = '', ...args] = commands[toolCall.tool]
    .split(' ')
    .map((word) => word.replace(/\$(\d)/, (_, number) => toolCall.parameters[number - 1] ?? ''));
  const command = await findProgramIn(host.world.disk, (host.env.PATH ?? '').split(':'), program);
  if (command === undefined) throw new ToolError(toolCall, notInstalledCode, '');
  toolCall.signal?.throwIfAborted();
  const env = environmentOf(host, toolCall);
  const workingDirectory = host.resolvePath('.');
  const child = await host.world.processes.spawnInteractive({ command, args, env, workingDirectory });
  const kill = (): void => child.kill('SIGKILL');
  const timer = host.world.timers.setTimeout(kill, toolTimeoutMs);
  toolCall.signal?.addEventListener('abort', kill);
  child.endInput();
  const stderr = readTail(child.stderr);
  try {
    yield* child.stdout;
    const { exitCode } = await child.exited;
    toolCall.signal?.throwIfAborted();
    if (exitCode !== 0) throw new ToolError(toolCall, exitCode, await stderr);
  } finally {
    timer.cancel();
    toolCall.signal?.removeEventListener('abort', kill);
    child.release();
    await stderr;
  }
}

function environmentOf({ env }: TestHost, { tool }: ToolCall): Record<string, string> {
  const variables = Object.entries(env).map(([name, value = '']) => [name, value] as const);
  return {
    ...Object.fromEntries(variables.filter(([name]) => !clusterVariablePattern.test(name))),
    ...(!(tool in releaseCommands) && { KUBECONFIG: missingKubeconfig }),
  };
}

async function readTail(stream: AsyncIterable<Uint8Array>): Promise<string> {
  let text = '';
  for await (const chunk of stream) text = `${text}${Buffer.from(chunk)}`.slice(-stderrLengthMax);
  return text;
}

async function* runInWrapper(host: TestHost, folder: string, toolCall: ToolCall): AsyncGenerator<Uint8Array> {
  const { disk, timers } = host.world;
  const writeSharedFile = (name: string, text: string): Promise<void> =>
    disk.writeFileAtomic(join(folder, name), text, { mode: 0o644 });
  await disk.remove(join(folder, 'code'));
  for (const [index, text] of toolCall.parameters.entries()) await writeSharedFile(String(index + 1), text);
  await writeSharedFile('request', toolCall.tool);
  for (let waitedMs = 0; !(await disk.exists(join(folder, 'code'))); waitedMs += pollIntervalMs) {
    if (waitedMs >= toolTimeoutMs) throw new ToolError(toolCall, null, 'it timed out');
    await timers.sleep(pollIntervalMs, toolCall.signal);
  }
  const code = Number(await readUserFile(disk, join(folder, 'code')));
  if (code !== 0) {
    const stderr = await disk.readFile(join(folder, 'stderr'), userFileBytesMax);
    throw new ToolError(toolCall, code, Buffer.from(stderr).toString());
  }
  // `openImageFile` only serves to stream the output file here. The empty path selects the file itself.
  yield* (await openImageFile(join(folder, 'stdout'))).read('');
}
