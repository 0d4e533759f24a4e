import { createSimulation } from '@kubelab/world';
import { Command } from 'commander';
import type { CommandHost } from '../command-host.js';
import { createProgram } from '../program.js';
import { commandsPage } from './commands-page.js';

/** Returns the text of docs/commands.md, which is the same on every machine. */
export async function commandReference(): Promise<string> {
  return commandsPage(await commanderProgram());
}

/** createProgram() returns only run(), so this intercepts the call with which run() starts commander. */
async function commanderProgram(): Promise<Command> {
  const { parseAsync } = Command.prototype;
  let program: Command | undefined;
  Command.prototype.parseAsync = async function (this: Command) {
    program = this;
    return this;
  };
  try {
    await createProgram(fixedHost(), unused).run([]);
  } finally {
    Command.prototype.parseAsync = parseAsync;
  }
  if (program === undefined) throw new Error('expected run() to call parseAsync()');
  return program;
}

/** Returns a host that takes nothing from this machine. Help texts show some of its values. */
function fixedHost(): CommandHost {
  return {
    world: createSimulation({ seed: 1 }).world('kubelab'),
    terminal: {
      print: unused,
      write: unused,
      progress: unused,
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
    resolvePath: unused,
    env: {},
    childEnv: {},
    wireContext: unused,
    onInterrupt: unused,
    readStdin: unused,
    readLine: unused,
    runForeground: unused,
  };
}

function unused(): never {
  throw new Error('expected no command to run while the reference is written');
}
