/** Tells the exits for which a client is responsible from those that say nothing about the application. */
import type { Pod } from '@kubelab/api';
import { failure, type Problem, undecided } from '../verdict.js';

export const sigkillExitCode = 137;
const sigtermExitCode = 143;
/** The exit codes after the signals that images name as their STOPSIGNAL. */
const stopSignalsByExitCode = new Map([
  [129, 'SIGHUP'],
  [130, 'SIGINT'],
  [131, 'SIGQUIT'],
  [138, 'SIGUSR1'],
  [140, 'SIGUSR2'],
]);

/** Says why the client was lost, if the cluster stopped it, or if kubelab's own probe has crashed. */
export function describeLoss(
  pod: Pod | undefined,
  { isBuiltIn, isStopping }: { readonly isBuiltIn: boolean; readonly isStopping: boolean },
): string | undefined {
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined)
    return "the client's pod was deleted";
  const { phase, reason, conditions = [], containerStatuses = [] } = pod.status ?? {};
  const disruption = conditions.find(({ type, status }) => type === 'DisruptionTarget' && status === 'True');
  const podReason = phase === 'Failed' ? (reason ?? disruption?.reason) : undefined;
  if (podReason !== undefined && !(isStopping && podReason === 'DeadlineExceeded'))
    return `the cluster stopped the client's pod (${podReason})`;
  const termination = containerStatuses[0]?.state?.terminated;
  if (termination === undefined) return undefined;
  if (termination.reason === 'OOMKilled') return 'the client ran out of memory (OOMKilled)';
  if (termination.reason === 'ContainerStatusUnknown') return "the client's node lost its container";
  return isBuiltIn && (termination.exitCode !== 0 || !isStopping)
    ? `the built-in probe exited with code ${termination.exitCode}`
    : undefined;
}

/** Judges an exit code other than 0. `wasSignalled` is true if the test stopped the client. */
export function judgeExitCode(exitCode: number, wasSignalled: boolean): Problem {
  const text = `the client exited with code ${exitCode}`;
  if (!wasSignalled) return failure(text);
  if (exitCode === sigkillExitCode) return undecided('the client hung or ignored SIGTERM, and was killed');
  if (exitCode === sigtermExitCode) return undecided(`${text}; it must handle SIGTERM and exit with 0`);
  const signal = stopSignalsByExitCode.get(exitCode);
  return signal === undefined
    ? failure(text)
    : undecided(
        `${text}, as after ${signal}; if that is its image's STOPSIGNAL, it must handle it and exit with 0`,
      );
}
