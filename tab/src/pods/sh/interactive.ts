import type { Task } from '../system/contract.js';
import { enforceLengthLimit } from '../system/errors.js';
import { linesOf } from '../system/pipe.js';
import { rejectIfKilled, resolvePath, runInterruptible } from '../system/task.js';
import { Tty } from '../system/tty.js';
import { Interpreter } from './interpreter.js';
import { Jobs } from './jobs.js';
import { isIncomplete } from './parse.js';

/** Prompts for commands and runs them, until `exit` or Ctrl+D. */
export async function runInteractiveShell(task: Task, tty: Tty): Promise<number> {
  const shell = new Interpreter({ jobs: new Jobs(task.signal) });
  const { state } = shell;
  const runNextCommand = async (child: Task) => {
    if (!tty.hasBufferedInput) task.stdout(promptOf(task));
    const { done, value: line } = await linesOf(tty).next();
    if (!done && line.trim() !== '') return shell.runScript(child, await readContinuationLines(child, line));
    shell.hasExited = done === true;
    return state.lastExitCode;
  };
  while (!shell.hasExited) state.lastExitCode = await runInterruptible(task, runNextCommand);
  return state.lastExitCode;
}

/** On a terminal, prompts for further lines until the command is complete. */
export async function readContinuationLines({ stdin, stdout, signal }: Task, line: string): Promise<string> {
  let script = line;
  while (stdin instanceof Tty && isIncomplete(`${script}\n`)) {
    if (!stdin.hasBufferedInput) stdout('> ');
    const nextLine = await rejectIfKilled(signal, linesOf(stdin).next());
    if (nextLine.done) break;
    script = enforceLengthLimit(`${script}\n${nextLine.value}`);
  }
  return script;
}

function promptOf(task: Task): string {
  const hostAndPath = `${task.env.get('HOSTNAME') ?? ''}:${resolvePath(task, '.')}`;
  return task.system.user?.uid ? `${hostAndPath}$ ` : `root@${hostAndPath}# `;
}
