import { builtInKubectl, createFileReader, createHttpsConnection, type Server } from '@kubelab/kubectl';
import { editInTerminal } from '../../features/access/editor.adapter.js';
import type { CommandHost } from '../../host/command-host.js';
import { commandName } from '../../host/invoked-command.js';

export function runBuiltInKubectl(
  host: CommandHost,
  server: Server,
  args: readonly string[],
  namespace = 'default',
): Promise<number> {
  const context = {
    namespace,
    connectionTo: (url = server.url) => createHttpsConnection({ ...server, url }),
    version: host.version,
    kubelabCommand: commandName(host) ?? 'kubelab',
    terminal: host.terminal,
    clock: host.world.clock,
    timers: host.world.timers,
    readFiles: createFileReader(host.world.disk, host.resolvePath),
    readStdin: host.readStdin,
    edit: (name: string, text: string) => editInTerminal(host, name, text),
  };
  return builtInKubectl(context, args);
}
