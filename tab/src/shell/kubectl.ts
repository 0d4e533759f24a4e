import {
  builtInKubectl,
  createFileReader,
  KubectlError,
  type ServerConnection,
  type Verb,
} from '@kubelab/kubectl';
import type { Terminal } from '@kubelab/terminal';
import { dialWire, type WireContext } from '@kubelab/wire';
import { waitForAbort } from '@kubelab/world';
import type { Task } from '../pods/system/contract.js';
import { ProgramError } from '../pods/system/errors.js';
import { fork, onAbort, resolvePath, runKillable, sigtermExitCode } from '../pods/system/task.js';
import { Tty } from '../pods/system/tty.js';
import { createApiTransport } from './api-transport.js';
import { createCommandWorld } from './command-world.js';
import { loadDocumentedExample } from './documented-examples.js';
import { adminUser, defaultServer, Kubeconfig } from './kubeconfig.js';
import { runPodCommand } from './pod-command.js';
import { createTaskTerminal, readStdinBytes, type Session } from './session.js';
import { browserKubectlVerbs } from './verbs/index.js';

/**
 * The `kubectl` command of the browser terminal. It runs kubelab's built-in kubectl against the simulated
 * cluster.
 */
export async function kubectl(session: Session, task: Task, args: readonly string[]): Promise<number> {
  const [verb] = args.filter(
    (word, at) =>
      !word.startsWith('-') && !/^(-n|--(namespace|context|kubeconfig|as))$/.test(args[at - 1] ?? ''),
  );
  const work = (child: Task) =>
    runKillable(child, new AbortController(), sigtermExitCode, (killableTask) =>
      runKubectl(session, killableTask, args, verb),
    );
  const opensLocalPort =
    (verb === 'proxy' || verb === 'port-forward') && !args.some((word) => /^(-h|--help)$/.test(word));
  return opensLocalPort && task.stdin instanceof Tty ? runInBackground(session, task, work) : work(task);
}

/**
 * Runs `kubectl proxy` or `port-forward` as a background job. Tutorials use a second terminal for these
 * commands, but the browser has only one.
 */
async function runInBackground(
  { jobs }: Session,
  task: Task,
  work: (task: Task) => Promise<number>,
): Promise<number> {
  // This controller only signals that the command has printed its first output.
  const firstOutput = new AbortController();
  const stdout = (text: string) => {
    task.stdout(text);
    firstOutput.abort();
  };
  const job = jobs.start({ ...task, stdout }, task.title ?? '', (child) => fork(child, 'kubectl', work));
  const removeAbortListener = onAbort(task.signal, () => job.killController.abort());
  const code = await Promise.race([job.exited, waitForAbort(firstOutput.signal)]).finally(
    removeAbortListener,
  );
  if (typeof code === 'number') return code;
  task.stderr(
    `Running in the background, so you can use curl in this terminal. To stop it, run 'kill %${job.number}'.\n`,
  );
  return 0;
}

/** Learners look for the control plane in kube-system, but kubelab's components are not pods. */
function withComponentHint(terminal: Terminal): Terminal {
  const progress = (line: string) => {
    terminal.progress(line);
    if (line === 'No resources found in kube-system namespace.') {
      terminal.progress(
        "The cluster's components do not run as pods here. To list them, run 'kubelab status'.",
      );
    }
  };
  return { ...terminal, progress };
}

/** Removes a flag that this wrapper handles itself from `args`, and returns its value. */
function takeFlag(args: string[], name: string): string | undefined {
  const at = args.findIndex((word) => word === '--' || word.split('=')[0] === `--${name}`);
  const word = args[at];
  if (word === undefined || word === '--') return undefined;
  return args
    .splice(at, word.includes('=') ? 1 : 2)
    .join('=')
    .slice(name.length + 3);
}

/**
 * Returns the namespace and flags for a kubeconfig context. Credentials are not checked in the browser:
 * kubectl impersonates the context's user, or the subject of that user's token.
 */
function resolveContext(task: Task, contextName: string | undefined) {
  const config = new Kubeconfig(task);
  const name = contextName ?? config.currentContext;
  const contextEntry = config.entries('context').get(name);
  if (contextEntry === undefined)
    throw new ProgramError(`the context "${name}" does not exist in ${config.path}`);
  const { server = defaultServer } = config.entries('cluster').get(String(contextEntry.cluster)) ?? {};
  const [, claims = ''] = String(config.entries('user').get(String(contextEntry.user))?.token).split('.');
  const user = /"sub":"([^"]+)"/.exec(Buffer.from(claims, 'base64url').toString())?.[1] ?? contextEntry.user;
  const flags = [
    user && user !== adminUser ? `--as=${user}` : [],
    server === defaultServer ? [] : `--server=${server}`,
  ];
  return { namespace: String(contextEntry.namespace || 'default'), flags: flags.flat() };
}

async function runKubectl(
  session: Session,
  task: Task,
  rawArgs: readonly string[],
  verb: string | undefined,
): Promise<number> {
  const { context, io } = session;
  const args = [...rawArgs];
  const [kubeconfigFile, contextName] = [takeFlag(args, 'kubeconfig'), takeFlag(args, 'context')];
  if (kubeconfigFile !== undefined) task.env.set('KUBECONFIG', kubeconfigFile);
  const { namespace, flags } =
    verb === 'config' ? { namespace: 'default', flags: [] } : resolveContext(task, contextName);
  const verbs = browserKubectlVerbs.map(
    (verb): Verb => ({ ...verb, run: (run) => verb.run(run, task, session) }),
  );
  const { world, exit } = createCommandWorld(context.wire.world, task.system.files);
  const removeAbortListener = onAbort(task.signal, exit);
  let savedEdit: SavedEdit | undefined;
  const environment = {
    connectionTo: (server: string | undefined) =>
      createServerConnection(
        session,
        { ...context.wire, world },
        task,
        verb === 'config' ? undefined : server,
      ),
    version: context.version,
    kubelabCommand: undefined,
    namespace,
    readUrl: (url: string) => loadDocumentedExample(task, url),
    terminal: withComponentHint(createTaskTerminal(task, task.signal)),
    clock: world.clock,
    timers: world.timers,
    readFiles: createFileReader(world.disk, (path) => resolvePath(task, path)),
    readStdin: () => readStdinBytes(task),
    edit: async (name: string, text: string) => {
      const savedText = await io.edit(name, text);
      if (savedText === undefined) return undefined;
      savedEdit = { name, text: savedText };
      return Buffer.from(savedText);
    },
  };
  try {
    const exitCode = await builtInKubectl(environment, [...flags, ...args], verbs);
    if (exitCode !== 0 && savedEdit !== undefined) keepFailedEdit(task, savedEdit);
    return exitCode;
  } finally {
    removeAbortListener();
    exit();
  }
}

interface SavedEdit {
  readonly name: string;
  readonly text: string;
}

/** Like kubectl, keeps the text of an edit that could not be applied. */
function keepFailedEdit({ system: { files }, stderr }: Task, { name, text }: SavedEdit): void {
  let path = `/tmp/${name}`;
  for (let copy = 2; files.exists(path); copy += 1) path = `/tmp/${copy}-${name}`;
  files.write(path, text);
  stderr(`Your changes are kept in ${path}.\n`);
}

function createServerConnection(
  { context: { components, tls }, io }: Session,
  wire: WireContext,
  task: Task,
  server: string | undefined,
): ServerConnection {
  const addresses = Object.entries(components)
    .filter(
      ([name]) => name.startsWith('apiserver-') && (server === undefined || server === `https://${name}`),
    )
    .map(([, address]) => address);
  if (addresses.length === 0)
    throw new KubectlError('in a browser tab, --server takes a URL such as https://apiserver-0');
  return {
    transport: createApiTransport(wire, addresses, tls, io.onApiRequest),
    server: server ?? defaultServer,
    inputIsTerminal: task.stdin instanceof Tty,
    openStream: (request) =>
      runPodCommand(task, dialWire(wire, { addresses, tls, to: 'apiserver' }), request),
  };
}
