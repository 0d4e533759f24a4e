import type { Probe } from '@kubelab/api';
import type { ContainerRuntime } from '../runtime/cri.js';
import { type HookTarget, portOf } from './container.js';
import { grpcProbe } from './grpc.adapter.js';
import { httpGetOnce } from './http-get.js';
import { type ProbeResult, tcpProbe } from './probe.adapter.js';

/** Runs a probe once. Never rejects; errors are returned as the probe's output. */
export async function probeOnce(
  runtime: ContainerRuntime,
  probe: Probe,
  { container, containerId, podIp }: HookTarget,
): Promise<ProbeResult> {
  const timeoutMs = (probe.timeoutSeconds ?? 1) * 1000;
  const { httpGet, tcpSocket, exec, grpc } = probe;
  // A request that cannot be sent (for example with a line break in a header) counts as a failed probe.
  try {
    if (grpc !== undefined)
      return await grpcProbe({ host: podIp, port: grpc.port, service: grpc.service ?? '' }, timeoutMs);
    if (httpGet !== undefined)
      return await httpGetOnce(httpGet, { container, podIp, agent: 'kube-probe' }, timeoutMs);
    if (tcpSocket !== undefined) {
      const port = portOf(container, tcpSocket.port);
      return await tcpProbe({ host: tcpSocket.host || podIp, port }, timeoutMs);
    }
    const { exitCode, output, timedOut } = await runtime.ExecSync(
      containerId,
      exec?.command ?? [],
      timeoutMs,
    );
    return { ok: exitCode === 0, output: timedOut ? `command timed out after ${timeoutMs} ms` : output };
  } catch (error) {
    return { ok: false, output: error instanceof Error ? error.message : String(error) };
  }
}
