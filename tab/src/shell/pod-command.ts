import { channelHead, channels, isObject, type Status } from '@kubelab/api';
import { ConnectionError, isStatus, refusal, type StreamRequest } from '@kubelab/kubectl';
import { noBytes, type WireClient, WireError, type WireStream } from '@kubelab/wire';
import type { Task } from '../pods/system/contract.js';
import { wholeText } from '../pods/system/pipe.js';

/** Runs `exec` or `attach` through an apiserver. Its input is sent as a whole. */
export async function podCommand(
  task: Task,
  apiserver: WireClient,
  { url, headers, stdin }: StreamRequest,
): Promise<Status> {
  const [path, search] = url.split('?');
  const parameters = new URLSearchParams(search);
  const query = Object.fromEntries([...parameters.keys()].map((name) => [name, parameters.getAll(name)]));
  const input = stdin ? await wholeText(task.stdin) : '';
  const stream = apiserver.openStream('api.command', {
    head: { method: 'POST', path, query, headers },
    payload: noBytes,
  });
  if (stdin) stream.send({ head: { channel: channels.stdin, end: true }, payload: Buffer.from(input) });
  const status = await printUntilStatus(task, stream).catch((error: unknown) => {
    throw error instanceof WireError
      ? new ConnectionError(`error: the connection to the container broke: ${error.message}`)
      : error;
  });
  if (isStatus(status)) return status;
  throw new ConnectionError('error: the connection to the container broke');
}

async function printUntilStatus(task: Task, stream: WireStream): Promise<unknown> {
  for await (const { head, payload } of stream) {
    if (isObject(head) && typeof head.code === 'number' && head.code >= 400)
      throw refusal(head.code, payload);
    const channel = channelHead(head)?.channel;
    const text = new TextDecoder().decode(payload);
    if (channel === channels.error) return JSON.parse(text);
    if (channel === channels.stdout) task.stdout(text);
    if (channel === channels.stderr) task.stderr(text);
  }
  return undefined;
}
