import { Readable, Writable } from 'node:stream';
import { objectPath, type Pod, podKind } from '@kubelab/api';
import { createHttpsConnection } from '@kubelab/kubectl';
import { kubectlAddress } from '@kubelab/supervisor/cluster';
import { describeFailure } from '../evidence/observe.js';
import type { Session } from '../session.js';

const commandTimeoutMs = 15_000;

export interface LeaderCheck {
  /** `unknown`: the command did not run to its end. */
  readonly state: 'leads' | 'follows' | 'unknown';
  /** Why the pod does not count as the leader. */
  readonly reason?: string;
}

/**
 * Checks whether a pod is the application's leader, by running the failover test's `suite.leader` command in
 * the pod's default container. Never rejects.
 */
export async function runLeaderCheck(
  { access, signal }: Pick<Session, 'access' | 'signal'>,
  pod: Pod,
  command: readonly string[],
): Promise<LeaderCheck> {
  const timeoutSignal = AbortSignal.timeout(commandTimeoutMs);
  try {
    return await execute({ access, signal: AbortSignal.any([signal, timeoutSignal]) }, pod, command);
  } catch (error) {
    return { state: 'unknown', reason: timeoutSignal.aborted ? 'it timed out' : describeFailure(error) };
  }
}

async function execute(
  { access, signal }: Pick<Session, 'access' | 'signal'>,
  { metadata, spec }: Pod,
  command: readonly string[],
): Promise<LeaderCheck> {
  const { cluster, tls } = await access.read();
  const address = kubectlAddress(cluster);
  const nullOutput = new Writable({ write: (_chunk, _encoding, done) => done() });
  const apiConnection = createHttpsConnection(
    { url: `https://${address.host}:${address.port}`, tls },
    { stdin: Readable.from([]), stdout: nullOutput, stderr: nullOutput },
  );
  const container =
    metadata.annotations?.['kubectl.kubernetes.io/default-container'] ?? spec?.containers[0]?.name;
  const query = new URLSearchParams({ container: container ?? '', stdout: 'true' });
  for (const word of command) query.append('command', word);
  try {
    const { status, message, details } = await apiConnection.openStream({
      url: `${objectPath(podKind, metadata.namespace, metadata.name)}/exec?${query}`,
      headers: {},
      stdin: false,
      tty: false,
      signal,
    });
    if (status === 'Success') return { state: 'leads' };
    const exitCause = details?.causes?.find(({ reason }) => reason === 'ExitCode');
    return exitCause === undefined
      ? { state: 'unknown', reason: message ?? 'it did not run' }
      : { state: 'follows', reason: `exit code ${exitCause.message}` };
  } finally {
    await apiConnection.transport.close();
  }
}
