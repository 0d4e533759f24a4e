import { rmSync } from 'node:fs';
import { KubectlError } from '@kubelab/kubectl';
import type { CommandHost } from '../../host/command-host.js';
import { withCleanUp } from '../../host/signals.adapter.js';

/**
 * Opens `text` in `KUBE_EDITOR` or `EDITOR` for the built-in `kubectl edit`, and returns the edited content.
 * Only the user can read the temporary file, because it may hold a Secret.
 */
export async function editInTerminal(host: CommandHost, fileName: string, text: string): Promise<Uint8Array> {
  const { env, world } = host;
  const isWindows = host.platform === 'win32';
  const editor = env.KUBE_EDITOR || env.EDITOR || (isWindows ? 'notepad' : 'vi');
  const tempFolder = host.resolvePath(
    `${env.TMPDIR || env.TEMP || '/tmp'}/kubectl-edit-${world.random.uuid()}`,
  );
  const path = `${tempFolder}/${fileName}`;
  const envEntries = Object.entries(env).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value]],
  );
  const [shell, args] = isWindows
    ? ['cmd', ['/c', ...editor.split(' '), path]]
    : ['/bin/sh', ['-c', `${editor} "$1"`, 'sh', path]];
  const removeTempFolder = () => rmSync(tempFolder, { recursive: true, force: true });
  return withCleanUp(removeTempFolder, async () => {
    await world.disk.makeDirectory(tempFolder, { private: true });
    await world.disk.writeFileAtomic(path, text, { mode: 0o600 });
    if ((await host.runForeground(shell, args, Object.fromEntries(envEntries))) !== 0)
      throw new KubectlError(
        `there was a problem with the editor "${editor}"; set EDITOR to use another one`,
      );
    return await world.disk.readFile(path);
  }).finally(removeTempFolder);
}
