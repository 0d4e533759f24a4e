import { type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

export interface CommandOutput {
  /** Standard output and standard error, interleaved as they were written. */
  readonly output: string;
  readonly code: number;
}

/**
 * A long-lived shell in which tests run the commands of a documentation guide. Aliases and variables persist
 * between commands.
 */
export interface GuideShell {
  /** Runs a command line, as if a user had typed it. */
  runLine(command: string): Promise<CommandOutput>;
  /** Closes the shell's input, and waits until the shell exits. */
  close(): Promise<void>;
}

const exitCodeMarker = 'the command has ended with ';

export function startGuideShell(program: string, args: readonly string[], options: SpawnOptions): GuideShell {
  const shell = spawn(program, args, { ...options, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(shell, 'exit');
  const lines = createInterface({ input: shell.stdout })[Symbol.asyncIterator]();
  return {
    runLine: async (command) => {
      shell.stdin.write(`{ ${command}\n} </dev/null 2>&1\necho "\n${exitCodeMarker}$?"\n`);
      const outputLines: string[] = [];
      for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
        if (line.value.startsWith(exitCodeMarker))
          return { output: outputLines.join('\n'), code: Number(line.value.slice(exitCodeMarker.length)) };
        outputLines.push(line.value);
      }
      throw new Error(`the shell has ended during '${command}':\n${outputLines.join('\n')}`);
    },
    close: async () => {
      shell.stdin.end();
      await exited;
    },
  };
}
