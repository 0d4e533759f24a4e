import { createHash } from 'node:crypto';
import { isAbsolute, join } from 'node:path';
import { columns, shellQuote, UsageError } from '@kubelab/terminal';
import { DiskError } from '@kubelab/world';
import { requireReplaceableFile } from '@kubelab/world/ownership';
import type { CommandHost } from '../../host/command-host.js';
import { diskErrorText } from '../../host/disk-error.js';
import { apiserverFlags, etcdFlags, type Flag } from './contract.js';
import { readEnvtestVariables } from './variables.js';

const scriptHeader = '#!/bin/sh\n# Written by `kubelab envtest`.\n';
const scriptBytesMax = 64 * 1024;

export interface AssetFlags {
  readonly directory?: string;
  readonly kubernetesVersion?: string;
}

/**
 * Writes the scripts `etcd`, `kube-apiserver` and `kubectl` that controller-runtime's envtest runs, and
 * returns their folder. The scripts refer to Node.js and this installation by absolute paths. It is safe to
 * call this concurrently, and while tests are running.
 */
export async function writeAssets(
  host: CommandHost,
  { directory: chosenDirectory, kubernetesVersion }: AssetFlags,
): Promise<string> {
  if (host.platform === 'win32')
    throw new UsageError(
      'on Windows envtest only starts .exe files: use WSL 2, or set USE_EXISTING_CLUSTER=true and run: kubelab test -- go test ./...',
    );
  // Validates the KUBELAB_ENVTEST_* variables now, because envtest would hide the apiserver's error output
  // later.
  await readEnvtestVariables(host.env);
  const commandFor = (name: string) => [host.node, join(host.root, 'dist', `${name}.mjs`)];
  const kubectlPath = await findInstalledKubectl(host);
  const versionArgs = kubernetesVersion === undefined ? [] : [`--kubernetes-version=${kubernetesVersion}`];
  const scripts = Object.entries({
    etcd: helpScript(host, 'etcd', etcdFlags) + execLine(commandFor('envtest-etcd')),
    'kube-apiserver':
      helpScript(host, 'kube-apiserver', apiserverFlags) +
      execLine([...commandFor('envtest-apiserver'), ...versionArgs]),
    // Unsets npm's INIT_CWD, so that kubelab resolves paths from the suite's folder.
    kubectl: `unset INIT_CWD\n${execLine(kubectlPath === undefined ? [...commandFor('kubelab'), 'envtest-kubectl'] : [kubectlPath])}`,
  });
  const directory =
    chosenDirectory === undefined
      ? cacheDirectory(host, JSON.stringify(scripts))
      : host.resolvePath(chosenDirectory);
  const { disk } = host.world;
  try {
    await disk.makeDirectory(directory);
    for (const [name] of scripts) await requireReplaceableFile(disk, join(directory, name), scriptHeader);
    for (const [name, script] of scripts)
      await disk.writeFileAtomic(join(directory, name), scriptHeader + script, { mode: 0o755 });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new UsageError(`${diskErrorText(error)}; choose another directory with --directory`);
  }
  return directory;
}

/**
 * Each installation and version gets its own folder, so an upgrade invalidates `go test`'s cached results.
 */
function cacheDirectory({ env, version }: CommandHost, content: string): string {
  const cacheRoot = [env.XDG_CACHE_HOME ?? '', join(env.HOME ?? '', '.cache')].find(isAbsolute);
  if (cacheRoot === undefined) throw new UsageError('HOME is not set: choose a directory with --directory');
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 12);
  return join(cacheRoot, 'kubelab', 'envtest', `${version}-${hash}`);
}

/**
 * envtest runs `--help` before each start. The shell script handles that itself, without starting Node.js.
 */
function helpScript({ version }: CommandHost, name: string, flags: Readonly<Record<string, Flag>>): string {
  const title = `${name} of kubelab ${version}, for envtest`;
  const rows = Object.entries(flags).map(([flag, { description }]) => [`  --${flag}`, description]);
  const help = [title, '', ...columns(rows), '', 'Other flags cause a warning.'].map((line) =>
    line.trimEnd(),
  );
  return `case "$1" in
-h | --help) printf '%s\\n' ${shellQuote(help.join('\n'))}; exit ;;
--version) printf '%s\\n' ${shellQuote(title)}; exit ;;
esac
`;
}

function execLine(command: readonly string[]): string {
  return `exec ${command.map(shellQuote).join(' ')} "$@"\n`;
}

/** Finds kubectl on PATH. Skips our own generated scripts, whose folder users may have added to PATH. */
async function findInstalledKubectl(host: CommandHost): Promise<string | undefined> {
  for (const folder of (host.env.PATH ?? '').split(':').filter(isAbsolute)) {
    const path = join(folder, 'kubectl');
    if ((await host.world.disk.exists(path)) && !(await isGeneratedScript(host, path))) return path;
  }
  return undefined;
}

async function isGeneratedScript({ world: { disk } }: CommandHost, path: string): Promise<boolean> {
  const size = await disk.fileSize(path);
  if (size === undefined || size > scriptBytesMax) return false;
  return new TextDecoder().decode(await disk.readFile(path)).startsWith(scriptHeader);
}
