import { createSimulation } from '@kubelab/world';
import type { Command } from 'commander';
import { commandGroups, hiddenCommands } from '../commands/index.js';
import type { CommandHost } from '../host/command-host.js';
import { createProgram } from '../program.js';
import { renderCommandsPage } from './commands-page.js';

/** Returns the text of docs/reference/commands.md, which is the same on every machine. */
export function commandReference(): string {
  return renderCommandsPage(describeProgram());
}

/** Returns the commands and their flags. They cannot run. */
export function describeProgram(): Command {
  return createProgram(createStubHost(), throwIfCalled, { commandGroups, hiddenCommands }).program;
}

/**
 * Returns a stub host with constant values, because help texts include some of them, such as the default data
 * directory.
 */
function createStubHost(): CommandHost {
  return {
    world: createSimulation({ seed: 1 }).world('kubelab'),
    terminal: {
      print: throwIfCalled,
      write: throwIfCalled,
      progress: throwIfCalled,
      colour: false,
    },
    node: 'node',
    root: '.',
    version: 'VERSION',
    example: (name) => `examples/${name}`,
    dataDirectory: '.kubelab in a checkout',
    cliEntry: 'kubelab',
    pid: 1,
    platform: 'linux',
    uid: undefined,
    resolvePath: throwIfCalled,
    env: {},
    childEnv: {},
    createWireContext: throwIfCalled,
    onInterrupt: throwIfCalled,
    readStdin: throwIfCalled,
    readLine: throwIfCalled,
    runForeground: throwIfCalled,
  };
}

function throwIfCalled(): never {
  throw new Error('expected no command to run while the reference is written');
}
