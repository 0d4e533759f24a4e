import type { CommandStreams } from '@kubelab/kubelet/machine';
import { Pipe } from '../system/pipe.js';

const encoder = new TextEncoder();

async function* encodeChunks(pipe: Pipe): AsyncGenerator<Uint8Array> {
  for await (const text of pipe) yield encoder.encode(text);
}

export type OutputPipes = Readonly<Record<'stdout' | 'stderr', Pipe>>;

/**
 * Exposes a running command as the streams of `exec` or `attach`. `disconnectController` aborts when the
 * client disconnects.
 */
export function createCommandStreams(
  stdin: Pick<Pipe, 'write' | 'end'>,
  run: (output: OutputPipes, abortController: AbortController) => Promise<number>,
): CommandStreams {
  const [stdout, stderr] = [new Pipe(), new Pipe()];
  const disconnectController = new AbortController();
  const decoder = new TextDecoder();
  return {
    stdout: encodeChunks(stdout),
    stderr: encodeChunks(stderr),
    exited: run({ stdout, stderr }, disconnectController).finally(() => {
      stdout.end();
      stderr.end();
    }),
    write: async (data) => stdin.write(decoder.decode(data, { stream: true })),
    endInput: () => stdin.end(),
    resize: async () => {},
    close: () => disconnectController.abort(),
  };
}
