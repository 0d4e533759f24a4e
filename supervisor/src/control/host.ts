import type { CreateLogger } from '@kubelab/telemetry';
import type { Terminal } from '@kubelab/terminal';
import type { WireContext } from '@kubelab/wire';
import type { World } from '@kubelab/world';

/**
 * The process-level dependencies of the supervisor, such as the terminal and the environment. The CLI
 * provides them.
 */
export interface SupervisorHost {
  readonly world: World;
  readonly terminal: Terminal;
  /** The path of the Node.js executable. */
  readonly node: string;
  /** The project's root directory. */
  readonly root: string;
  /** The path of the CLI's entry script. */
  readonly cliEntry: string;
  readonly pid: number;
  /** The id of the user who runs this process. Undefined on Windows. */
  readonly uid: number | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * The environment for child processes, such as the components. It has only the variables that they need.
   */
  readonly childEnv: Readonly<Record<string, string>>;
  /**
   * Returns the context with which this command opens RPC connections. Without `createLogger`, it logs
   * nothing.
   */
  createWireContext(name: string, createLogger?: CreateLogger): WireContext;
  /**
   * Registers a handler for the first termination signal. A second signal makes the process exit immediately.
   */
  onInterrupt(handler: () => Promise<void>): void;
}
