// Helpers for commands that wait for a container to start and then attach to it, such as `kubectl run -i`.

import { ApiError, type ContainerStatus, type Pod, podKind } from '@kubelab/api';
import { KubectlError } from './contract.js';
import { execOrAttach, podPath } from './pods.js';
import type { Session } from './session.js';
import { watchUntil } from './watch-until.js';

const startTimeoutMs = 60_000;

export const terminationOf = (status: ContainerStatus | undefined) =>
  status?.state?.terminated ?? status?.lastState?.terminated;

export async function waitForContainer(
  session: Session,
  pod: Pod,
  { name, timeoutMs }: { readonly name: string; readonly timeoutMs: number },
  predicate: (status: ContainerStatus | undefined) => unknown,
): Promise<ContainerStatus | undefined> {
  let status: ContainerStatus | undefined;
  const deadlineMs = session.context.clock.monotonicMs() + timeoutMs;
  const isConditionMet = await watchUntil(
    session,
    { kind: podKind, object: pod },
    deadlineMs,
    (currentPod) => {
      if (currentPod === undefined) throw new KubectlError(`pods "${pod.metadata.name}" not found`);
      const { containerStatuses = [], ephemeralContainerStatuses = [] } = currentPod.status ?? {};
      status = [...containerStatuses, ...ephemeralContainerStatuses].find(
        (candidate) => candidate.name === name,
      );
      return Boolean(predicate(status));
    },
  );
  if (!isConditionMet) throw new KubectlError('timed out waiting for the condition');
  return status;
}

export async function attachTo(session: Session, pod: Pod, container: string): Promise<void> {
  if (!session.args.isEnabled('quiet'))
    session.warn("If you don't see a command prompt, try pressing enter.");
  await execOrAttach(session, pod, [], container);
}

/**
 * Waits for a new container and attaches to it, or prints its log if the container has already exited or
 * --stdin is not set.
 */
export async function followContainer(session: Session, pod: Pod, name: string): Promise<void> {
  const { args, context } = session;
  const timeoutMs = args.durationMs('pod-running-timeout') ?? startTimeoutMs;
  const status = await waitForContainer(
    session,
    pod,
    { name, timeoutMs },
    (containerStatus) => containerStatus?.state?.running ?? terminationOf(containerStatus),
  );
  const printLog = async () => {
    const query = { follow: 'true', container: name };
    for await (const bytes of session.streamChunks({ method: 'GET', path: podPath(pod, 'log'), query }))
      context.terminal.write(bytes);
  };
  // Without --stdin, stream the log, because attaching would miss the container's earlier output.
  if (terminationOf(status) !== undefined || !args.isEnabled('stdin')) return printLog();
  await attachTo(session, pod, name).catch((error: unknown) => {
    if (!(error instanceof ApiError || error instanceof KubectlError)) throw error;
    session.warn(
      `warning: couldn't attach to pod/${pod.metadata.name}, falling back to streaming logs: ${error.message}`,
    );
    return printLog();
  });
}
