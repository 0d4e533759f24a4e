import { signal } from '@preact/signals';

/** The result of the last command. Screen readers announce it. */
export const chaosMessage = signal('');

let commandCount = 0;

/**
 * Call this when a command is sent. The returned function shows the command's success, unless a later command
 * has been sent. Responses can overtake each other: healing everything checks every component, and returns
 * after the faults are listed as healed.
 */
export function beginCommand(): (confirmation: string) => void {
  commandCount += 1;
  const command = commandCount;
  return (confirmation) => {
    if (command === commandCount) chaosMessage.value = confirmation;
  };
}
