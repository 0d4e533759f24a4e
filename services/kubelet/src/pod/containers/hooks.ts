import { type LifecycleHandler, minorOf } from '@kubelab/api';
import type { World } from '@kubelab/world';
import type { ProbeClient } from '../../probes/client.js';
import type { HookTarget } from '../../probes/container.js';
import { httpGetOnce } from '../../probes/http-get.js';
import { type ContainerRuntime, RuntimeError } from '../../runtime/cri.js';

/** The time that remains for SIGTERM even if the preStop hook used up the grace period, as in Kubernetes. */
export const remainingGraceMinMs = 2_000;
/** A postStart hook occupies the pod's worker, so it times out after this long. */
export const postStartTimeoutMs = 120_000;

/** Runs a postStart or preStop handler. Returns an error message, or undefined if the handler succeeded. */
export async function runHook(
  dependencies: {
    readonly world: World;
    readonly runtime: ContainerRuntime;
    readonly probeClient?: ProbeClient;
  },
  handler: LifecycleHandler,
  { container, containerId, podIp }: HookTarget,
  timeoutMs: number,
): Promise<string | undefined> {
  const { exec, httpGet, sleep, tcpSocket } = handler;
  if (sleep !== undefined) {
    await dependencies.world.timers.sleep(Math.min(timeoutMs, (sleep.seconds ?? 0) * 1000));
    return undefined;
  }
  if (httpGet !== undefined) {
    const requestOptions = { container, podIp, userAgent: `kube-lifecycle/1.${minorOf(dependencies.world)}` };
    const result = await httpGetOnce(httpGet, requestOptions, timeoutMs, dependencies.probeClient);
    // Any HTTP response counts as success, whatever its status code.
    return result.ok || result.hasResponse === true ? undefined : result.output;
  }
  // The API accepts tcpSocket hooks only for backward compatibility. They fail in Kubernetes too.
  if (tcpSocket !== undefined) return 'invalid handler: tcpSocket is not supported in hooks';
  if (exec === undefined) return 'invalid handler: no action was specified';
  const commandLine = (exec.command ?? []).join(' ');
  try {
    const { exitCode, output, timedOut } = await dependencies.runtime.ExecSync(
      containerId,
      exec.command ?? [],
      timeoutMs,
    );
    if (exitCode === 0 && !timedOut) return undefined;
    const outcome = timedOut ? `timed out after ${timeoutMs} ms` : `exited with ${exitCode}`;
    return `command '${commandLine}' ${outcome}: ${output}`;
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return `command '${commandLine}': ${error.message}`;
  }
}
