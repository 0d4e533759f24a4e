import { UsageError } from '@kubelab/terminal';
import type { WireContext } from '@kubelab/wire';
import type { ClusterAccess, TestHost } from '../src/host.js';

/** Has no input, discards all output, and ignores signals. */
export function simulatedHost(context: WireContext): TestHost {
  return {
    node: '',
    root: '/',
    cliEntry: '',
    pid: 1,
    uid: 0,
    env: {},
    childEnv: {},
    readStdin: async () => new Uint8Array(0),
    world: context.world,
    terminal: { print: () => {}, write: () => {}, progress: () => {}, colour: false },
    resolvePath: (path) => path,
    createWireContext: () => context,
    onInterrupt: () => {},
  };
}

const refuse = () => Promise.reject(new UsageError('there is no cluster'));

export const unreachableCluster: ClusterAccess = {
  command: 'kubelab',
  images: { exists: refuse, use: refuse },
  read: refuse,
  requireRunning: refuse,
  readCredentials: refuse,
  withChaosEngine: refuse,
  withHistory: refuse,
  withWhy: refuse,
};
