import type { Task } from '../system/contract.js';
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { Pipe } from '../system/pipe.js';
import { readFile, resolvePath } from '../system/task.js';
import { type ExpansionContext, expandFields, expandText } from './expand.js';
import type { Redirect } from './syntax.js';

/** Returns the words that the target of a redirection expands to. */
export async function expandTarget(
  { operator, target }: Redirect,
  shell: ExpansionContext,
): Promise<string[]> {
  return operator.startsWith('<<') ? [await expandText(target, shell)] : expandFields([target], shell);
}

/**
 * Applies a shell redirection, and returns the task (a simulated process) with the affected streams replaced.
 * Throws ProgramError if the file cannot be opened.
 */
export function applyRedirect(
  task: Task,
  operator: string,
  [target, ...extraTargets]: readonly string[],
): Task {
  if (target === undefined || extraTargets.length > 0) throw new ProgramError('ambiguous redirect');
  if (operator === '<<<') return { ...task, stdin: Pipe.of(`${target}\n`) };
  if (operator.startsWith('<<')) return { ...task, stdin: Pipe.of(target) };
  if (/^\/dev\/(tcp|udp)\//.test(target)) throw new UnsupportedError('/dev/tcp and /dev/udp; use nc');
  if (operator === '<')
    return target === '/dev/stdin' ? task : { ...task, stdin: Pipe.of(readFile(task, target)) };
  const write = openWriter(task, operator, target);
  if (operator.startsWith('&')) return { ...task, stdout: write, stderr: write };
  return operator.startsWith('2') ? { ...task, stderr: write } : { ...task, stdout: write };
}

function openWriter(task: Task, operator: string, target: string): (text: string) => void {
  const isDescriptor = operator.endsWith('&');
  if (target === (isDescriptor ? '1' : '/dev/stdout')) return task.stdout;
  if (target === (isDescriptor ? '2' : '/dev/stderr')) return task.stderr;
  if (isDescriptor) throw new UnsupportedError(`the redirection ${operator}${target}`);
  const { files } = task.system;
  const path = resolvePath(task, target);
  const append = (text: string) => files.write(path, (files.read(path) ?? '') + text);
  if (operator.endsWith('>>')) append('');
  else files.write(path, '');
  return append;
}
