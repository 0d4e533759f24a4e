// The state of the in-browser terminal: the transcript, the command queue and the command history.

import { computed, signal } from '@preact/signals';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';
import { guardUnload } from '../ui/unload-guard.js';
import { discardEdit, isEdited } from './command-draft.js';
import { applyShellEvent, type CommandRun, isAtPrompt, runsUntilInterrupted } from './model/transcript.js';
import { getCluster, showErrorOnFailure, showPane, workbenchError } from './state.js';

const historyMax = 200;
const queueLengthMax = 20;

export const transcript = signal<readonly CommandRun[]>([]);
export const runningCommand = computed(() =>
  transcript.value.findLast(({ exitCode }) => exitCode === undefined),
);
/** Commands that wait for the running command to exit. */
export const queuedCommands = signal<readonly string[]>([]);
export const commandHistory = storedList(tabStorage, 'kubelab-commands');

let isStarting = false;

guardUnload(() => isEdited(runningCommand.peek()?.edit));

export function followShell(): () => void {
  return getCluster().followShell((event) => {
    transcript.value = applyShellEvent(transcript.value, event);
    if (event.type === 'exit') showErrorOnFailure(startNext());
  });
}

function addToHistory(line: string): void {
  commandHistory.value = [...commandHistory.value.filter((earlierLine) => earlierLine !== line), line].slice(
    -historyMax,
  );
}

/**
 * If the running command is reading stdin, such as a shell in a pod, sends the line as input. Otherwise runs
 * the line as a command.
 */
export function enterLine(line: string): void {
  const command = line.trim();
  if (runningCommand.value?.isReading) {
    if (command !== '') addToHistory(command);
    showErrorOnFailure(getCluster().type(runningCommand.value.id, `${line}\n`));
  } else if (command !== '') runCommand(command);
}

export function endInput(): void {
  // U+0004 is Ctrl+D, which closes the command's standard input.
  if (runningCommand.value?.isReading) showErrorOnFailure(getCluster().type(runningCommand.value.id, '\x04'));
}

/**
 * Queues a command. Stops a running watch or interactive shell first, because it would block the queue
 * forever.
 */
export function runCommand(line: string): void {
  showPane('Terminal');
  addToHistory(line);
  if (line === 'clear') clearTranscript();
  else if (queuedCommands.value.length >= queueLengthMax)
    workbenchError.value = `${queueLengthMax} commands are already queued.`;
  else {
    queuedCommands.value = [...queuedCommands.value, line];
    showErrorOnFailure(startNext());
  }
}

async function startNext(): Promise<void> {
  const [line, ...remainingCommands] = queuedCommands.value;
  if (line === undefined || isStarting) return;
  if (runningCommand.value !== undefined) {
    if (isAtPrompt(runningCommand.value)) endInput();
    else if (runsUntilInterrupted(runningCommand.value.line)) await interruptCommand(runningCommand.value);
    return;
  }
  queuedCommands.value = remainingCommands;
  isStarting = true;
  try {
    await getCluster().run(line);
  } finally {
    isStarting = false;
    showErrorOnFailure(startNext());
  }
}

export function interrupt(): void {
  queuedCommands.value = [];
  if (runningCommand.value !== undefined) showErrorOnFailure(interruptCommand(runningCommand.value));
}

async function interruptCommand({ id, edit }: CommandRun): Promise<void> {
  if (edit === undefined || (await discardEdit(edit))) await getCluster().interrupt(id);
}

export function clearTranscript(): void {
  transcript.value = transcript.value.filter(({ exitCode }) => exitCode === undefined);
}
