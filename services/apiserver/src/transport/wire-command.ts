// Pod exec and attach over kubelab's internal wire protocol (the `api.command` method).

import { noBytes, WireError, type WireStream } from '@kubelab/wire';
import type { ApiReply } from '../request/contract.js';

export function assertExecOrAttachPath(path: string): void {
  if (!/^\/api\/v1\/namespaces\/[^/]+\/pods\/[^/]+\/(exec|attach)$/.test(path))
    throw new WireError('invalidArgument', 'api.command is only for exec and attach of pods');
}

/**
 * Handles `api.command`. The first message has the HTTP status code and, if the request was rejected, the
 * error body. After status 101 (Switching Protocols), the messages of the client and of the kubelet pass
 * unchanged (streams.ts in packages/api).
 */
export async function relayCommand(client: WireStream, { code, body, upgrade }: ApiReply): Promise<void> {
  try {
    client.send({ head: { code }, payload: body instanceof Uint8Array ? body : noBytes });
    if (upgrade?.type !== 'command' || client.signal.aborted) return;
    client.signal.addEventListener('abort', () => upgrade.close(), { once: true });
    const outputCopied = copyMessages(upgrade.stream, client);
    await Promise.race([outputCopied, copyMessages(client, upgrade.stream).then(() => outputCopied)]);
  } finally {
    upgrade?.close();
  }
}

async function copyMessages(from: WireStream, to: WireStream): Promise<void> {
  for await (const { head, payload } of from) {
    if (!to.send({ head, payload })) return;
    await to.waitUntilWritable();
  }
}
