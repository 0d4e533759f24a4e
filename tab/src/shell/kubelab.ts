import { kubelabInTab, type TabHost } from '@kubelab/cli/in-tab';
import type { World } from '@kubelab/world';
import type { Task } from '../pods/system/contract.js';
import { linesOf } from '../pods/system/pipe.js';
import { onAbort, resolvePath } from '../pods/system/task.js';
import { createCommandWorld } from './command-world.js';
import { kubectl } from './kubectl.js';
import { createTaskTerminal, readStdinBytes, type Session, type ShellEnvironment } from './session.js';

/** After Ctrl+C, a command has this long to clean up, for example to heal the faults that it injected. */
const cleanupMsMax = 10_000;
const terminalColumns = 110;

/** The `kubelab` command of the browser terminal. It runs the real CLI against the simulated cluster. */
export async function kubelab(session: Session, task: Task, args: readonly string[]): Promise<number> {
  if (args[0] === 'kubectl') return kubectl(session, task, args.slice(1));
  const baseWorld = session.context.wire.world;
  const { world, exit } = createCommandWorld(baseWorld, task.system.files);
  const stopController = new AbortController();
  onAbort(stopController.signal, exit);
  const interruptHandlers: (() => Promise<void>)[] = [];
  const host = createCliHost(session.context, world, { ...task, signal: stopController.signal });
  const execution = kubelabInTab(
    {
      ...host,
      namespace: session.settings.namespace,
      onInterrupt: (handler) => interruptHandlers.push(handler),
    },
    args,
  );
  const removeAbortListener = onAbort(task.signal, () => {
    if (interruptHandlers.length === 0) return stopController.abort();
    const cleanup = Promise.allSettled([execution, ...interruptHandlers.map((handler) => handler())]);
    session.cleanups.push(
      Promise.race([cleanup, baseWorld.timers.sleep(cleanupMsMax)]).then(() => stopController.abort()),
    );
  });
  try {
    return await execution;
  } finally {
    removeAbortListener();
    stopController.abort();
  }
}

/** Adapts a simulated process to the host interface that the CLI needs. */
export function createCliHost(
  { wire, tls, components, supervisor, version }: ShellEnvironment,
  world: World,
  task: Omit<Task, 'system'>,
): TabHost {
  const lines = linesOf(task.stdin);
  return {
    world,
    tls,
    version,
    addresses: new Map(Object.entries({ ...components, supervisor })),
    terminal: { ...createTaskTerminal(task, task.signal), columns: terminalColumns },
    resolvePath: (path) => resolvePath(task, path),
    createWireContext: () => ({ ...wire, world }),
    onInterrupt: () => {},
    readStdin: () => readStdinBytes(task),
    readLine: async () => (await lines.next()).value,
  };
}
