import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { builtInKubectl, createFileReader, createHttpsConnection, type Server } from '@kubelab/kubectl';
import { createRealWorld } from '@kubelab/world';

const world = createRealWorld({ host: 'test' });

export function readServerConfig(kubeconfig: string): Server {
  const text = readFileSync(kubeconfig, 'utf8');
  const readField = (name: string) => new RegExp(`${name}"?: "?([^"\\s]+)`).exec(text)?.[1] ?? '';
  const readPem = (name: string) => Buffer.from(readField(`${name}-data`), 'base64').toString();
  return {
    url: readField('server'),
    tls: { caPem: readPem('authority'), certPem: readPem('certificate'), keyPem: readPem('key') },
  };
}

interface KubectlOptions {
  readonly server: Server;
  readonly directory: string;
  readonly input?: string;
  readonly inputIsTerminal?: boolean;
}

/**
 * Runs kubelab's built-in kubectl inside the test process, which is ten times faster than spawning it. For
 * `kubectl edit`, a fake editor replaces every "old" with "new".
 */
export function startBuiltInKubectl(
  args: readonly string[],
  { server, directory, input = '', inputIsTerminal = false }: KubectlOptions,
) {
  const output = { stdout: '', stderr: '', combined: '' };
  const makeWriter = (name: 'stdout' | 'stderr') => (bytes: Uint8Array | string) => {
    output[name] += Buffer.from(bytes).toString();
    output.combined += Buffer.from(bytes).toString();
  };
  const [write, writeStderr] = [makeWriter('stdout'), makeWriter('stderr')];
  const stdio = {
    stdin: Readable.from([Buffer.from(input)]),
    stdout: new PassThrough().on('data', write),
    stderr: new PassThrough().on('data', writeStderr),
  };
  const abortController = new AbortController();
  const connectionTo = (url = server.url) => {
    const { transport, ...link } = createHttpsConnection({ ...server, url }, stdio);
    const stream: typeof transport.stream = (request) =>
      transport.stream({ signal: abortController.signal, ...request });
    return { ...link, transport: { ...transport, stream }, inputIsTerminal };
  };
  const context = {
    connectionTo,
    version: '1.2.3',
    kubelabCommand: './kubelab',
    terminal: {
      print: (line: string) => write(`${line}\n`),
      progress: (line: string) => writeStderr(`${line}\n`),
      write,
      colour: false,
    },
    clock: world.clock,
    timers: world.timers,
    readFiles: createFileReader(world.disk, (path) => resolve(directory, path)),
    readStdin: async () => Buffer.from(input),
    edit: async (_name: string, text: string) => Buffer.from(text.replaceAll('old', 'new')),
  };
  return { output, code: builtInKubectl(context, args), stop: () => abortController.abort() };
}
