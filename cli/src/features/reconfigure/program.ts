// Validates `--program`, with which the user's own executable runs as a scheduler or controller-manager.

import { basename, isAbsolute } from 'node:path';
import { isNodeScript } from '@kubelab/client/program';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import type { Program } from '@kubelab/topology';
import type { CommandHost } from '../../host/command-host.js';
import { inspectFile } from './program-file.adapter.js';

/** The upstream Kubernetes binaries, and the kubelab component that each can replace, if any. */
const kubernetesPrograms = [
  ['kube-scheduler', 'scheduler'],
  ['kube-controller-manager', 'controller-manager'],
  ['kube-apiserver', undefined],
  ['kube-proxy', undefined],
  ['kubelet', undefined],
] as const;

/** Resolves the value of --program. In docker compose, the result is relative to the checkout. */
export function resolveProgramPath(host: Pick<CommandHost, 'resolvePath'>, flagValue: string): string {
  try {
    return host.resolvePath(flagValue);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `${flagValue} cannot be mounted: copy it into the directory that contains docker-compose.yml`,
      2,
    );
  }
}

/** Throws UsageError if the cluster cannot run the program as an instance of this kind. */
export async function checkProgram(
  { containers }: Pick<ClusterOptions, 'containers'>,
  kind: string,
  { path }: Program,
): Promise<void> {
  const problem = findKindMismatch(kind, path) ?? (await findFileProblem(path, containers === true));
  if (problem !== undefined) throw new UsageError(problem, 2);
}

function findKindMismatch(kind: string, path: string): string | undefined {
  const [name, expectedKind] = kubernetesPrograms.find(([prefix]) => basename(path).startsWith(prefix)) ?? [];
  if (name === undefined || expectedKind === kind || isNodeScript(path)) return undefined;
  return expectedKind === undefined
    ? `${name} is not a ${kind}; pass the program of a ${kind} to --program`
    : `${name} is not a ${kind}; add it with 'kubelab add ${expectedKind}'`;
}

async function findFileProblem(path: string, inContainer: boolean): Promise<string | undefined> {
  const file = await inspectFile(path);
  if (file === 'missing')
    return `there is no program ${path}; --program takes the path of a file, and does not search PATH`;
  if (file === 'noFile') return `${path} is not a file`;
  if (file === 'unreadable') return `${path} is not readable; run 'chmod +r' on it`;
  if (inContainer && (isAbsolute(path) || /[:$]/.test(path)))
    return `${path} cannot be mounted: copy it into the directory that contains docker-compose.yml, using a path without : or $`;
  // The component's container has no capabilities, so it can use the file only if the mode bits for "others"
  // allow that.
  if (inContainer && !file.allowsOthers(isNodeScript(path) ? 'read' : 'execute'))
    return `the container is not allowed to run ${path}; run 'chmod a+rx' on it`;
  if (isNodeScript(path)) return undefined;
  if (!file.isExecutable) return `${path} is not executable; run 'chmod +x' on it`;
  if (file.format === 'script' || file.format === 'elf' || (file.format === 'mach-o' && !inContainer))
    return undefined;
  return `${path} is not a program for this system, a script that begins with #!, or a file *.js, *.mjs or *.cjs`;
}
