import type { WireContext } from '@kubelab/wire';
import type { CommandHost } from '../src/host/command-host.js';

/**
 * A stub CommandHost for tests of CLI commands. It has no input, discards all output, and ignores signals.
 */
export function simulatedHost(context: WireContext): CommandHost {
  return {
    node: '',
    root: '/',
    cliEntry: '',
    pid: 1,
    uid: 0,
    env: {},
    childEnv: {},
    version: '',
    dataDirectory: '',
    example: () => '',
    platform: 'linux',
    readStdin: async () => new Uint8Array(0),
    readLine: async () => undefined,
    runForeground: async () => 0,
    world: context.world,
    terminal: { print: () => {}, write: () => {}, progress: () => {}, colour: false },
    resolvePath: (path) => path,
    createWireContext: () => context,
    onInterrupt: () => {},
  };
}
