import { type CommandIo, hiddenFolders, type Shell } from '../contract.js';
import { commonPrograms } from '../pods/programs/index.js';
import { readContinuationLines } from '../pods/sh/interactive.js';
import { Interpreter } from '../pods/sh/interpreter.js';
import { Jobs } from '../pods/sh/jobs.js';
import type { Program, Task } from '../pods/system/contract.js';
import { ProgramError } from '../pods/system/errors.js';
import { Files } from '../pods/system/files.js';
import { Pipe } from '../pods/system/pipe.js';
import {
  exitCodeIfKilled,
  notFoundExitCode,
  printLines,
  resolvePath,
  runKillable,
  runProgram,
  sigintExitCode,
} from '../pods/system/task.js';
import { complete } from './complete.js';
import { help } from './help.js';
import { defaultKubeconfig } from './kubeconfig.js';
import { kubectl } from './kubectl.js';
import { kubelab } from './kubelab.js';
import { LocalPorts } from './local-ports.js';
import { minikube } from './minikube.js';
import type { Session, ShellEnvironment } from './session.js';

async function edit({ io }: Session, task: Task, [name, ...extraArgs]: readonly string[]): Promise<number> {
  const { files } = task.system;
  const path = resolvePath(task, name ?? '');
  if (extraArgs.length > 0 || files.list(path) !== undefined)
    throw new ProgramError('specify exactly one file', 2);
  const savedText = await io.edit(path.slice(1), files.read(path) ?? '');
  if (savedText !== undefined) files.write(path, savedText);
  return 0;
}

const docker: Program = () => {
  throw new ProgramError(
    "this cluster is simulated and has no Docker. Use 'kubectl get pods' to list pods, and 'kubelab status' to list the cluster's components.",
    notFoundExitCode,
  );
};

/** The terminal cannot show colours. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: colour codes start with the escape character
const withoutColours = (text: string): string => text.replace(/\x1b\[[\d;]*m/g, '');

const sessionPrograms = { kubectl, k: kubectl, kubelab, edit, vi: edit, vim: edit, nano: edit };
/** Lets users paste commands for an installed package: `npx --no kubelab`. */
const npx: Program = (task, args) =>
  runProgram(task, args.slice(args.findIndex((word) => !word.startsWith('-'))));
/**
 * Programs that need no session. Bash's `complete` is a no-op, because tab completion already works for
 * aliases of kubectl.
 */
const standalonePrograms = { ...commonPrograms, help, minikube, docker, npx, complete: () => 0 };

/**
 * Starts the shell of the browser terminal. Variables, aliases, functions and jobs persist across command
 * lines.
 */
export function startShell(context: ShellEnvironment): Shell {
  const { world } = context.wire;
  const env = new Map(
    Object.entries({ PWD: '/', HOME: '/', USER: 'root', SHELL: '/bin/bash', HOSTNAME: 'browser' }),
  );
  const settings = { namespace: 'default' };
  const ports = new LocalPorts();
  const hiddenMounts = {
    disk: new Map([['.kube/config', defaultKubeconfig]]),
    mounts: hiddenFolders.map((path) => ({ containerPath: path, hostPath: path })),
  };
  const history: string[] = [];
  const baseSystem = {
    world,
    files: new Files(context.files, { node: hiddenMounts }),
    tasks: new Set<Task>(),
    notFoundHint: "; 'help' lists the commands",
  };
  // The signal never aborts, so background jobs outlive the command line that started them.
  const persistentState = {
    jobs: new Jobs(new AbortController().signal),
    aliases: new Map(),
    functions: new Map(),
  };
  let lastExitCode = 0;
  const run = async (line: string, io: CommandIo) => {
    const session: Session = { context, io, settings, ports, jobs: persistentState.jobs, cleanups: [] };
    const programs = new Map<string, Program>(Object.entries(standalonePrograms));
    // The history needs no limit, because a simulation run accepts only a limited number of commands.
    history.push(`${String(history.length + 1).padStart(5)}  ${line}`);
    programs.set('history', (task) => printLines(task, history));
    for (const [name, program] of Object.entries({ ...sessionPrograms, './kubelab': kubelab }))
      programs.set(name, (task, args) => program(session, task, args));
    const client = context.pods.externalClient(world, settings.namespace);
    const system = { ...baseSystem, programs, client: ports.wrapClient({ client, world }) };
    const shell = new Interpreter({ args: ['sh'], lastExitCode, ...persistentState });
    lastExitCode = await runKillable(
      {
        ...io,
        system,
        env,
        stdout: (text) => io.stdout(withoutColours(text)),
        stdin: io.stdin ?? Pipe.of(''),
      },
      new AbortController(),
      sigintExitCode,
      async (task) => shell.runScript(task, await readContinuationLines(task, line)),
    ).catch(exitCodeIfKilled(io.signal, sigintExitCode));
    const code = lastExitCode;
    await Promise.all(session.cleanups);
    return code;
  };
  const programs = Object.keys({ ...standalonePrograms, ...sessionPrograms });
  return {
    run,
    complete: (line, readOnlyApi) =>
      complete(
        {
          context,
          readOnlyApi,
          programs,
          env,
          files: baseSystem.files,
          aliases: persistentState.aliases,
          ...settings,
        },
        line,
      ),
  };
}
