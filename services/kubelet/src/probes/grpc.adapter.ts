import { GrpcChannel, GrpcError, grpcCode } from '@kubelab/wire/grpc';
import { enumField, message, text } from '@kubelab/wire/protobuf';
import { type ProbeResult, startProbeTimeout } from './probe.adapter.js';

const responseBytesMax = 4_096;
/**
 * Added to the gRPC deadline, so that the probe's timeout fires first. Unlike the deadline, that timeout does
 * not count time during which the kubelet was paused.
 */
const deadlineMarginMs = 3_600_000;

/** The protobuf schema of the standard gRPC health check. Each `1` is a protobuf field number. */
const healthCheckMethod = {
  path: '/grpc.health.v1.Health/Check',
  request: message({ service: text(1) }),
  response: message({ status: enumField(1, ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']) }),
};

/** Calls the health service without TLS, like Kubernetes' gRPC probe. Only SERVING counts as healthy. */
export function grpcProbe(
  {
    host,
    port,
    service,
    localAddress,
  }: {
    readonly host: string;
    readonly port: number;
    readonly localAddress?: string;
    readonly service: string;
  },
  timeoutMs: number,
): Promise<ProbeResult> {
  const channel = new GrpcChannel({ host, port, localAddress }, responseBytesMax);
  return new Promise((resolve) => {
    const finish = (ok: boolean, output: string) => {
      cancelTimeout();
      channel.destroy();
      resolve({ ok, output });
    };
    const cancelTimeout = startProbeTimeout(timeoutMs, () =>
      finish(false, `timeout: failed to connect service "${host}:${port}" within ${timeoutMs / 1000}s`),
    );
    channel.call(healthCheckMethod, { service }, timeoutMs + deadlineMarginMs).then(
      ({ status }) =>
        status === 'SERVING'
          ? finish(true, '')
          : finish(false, `service unhealthy (responded with "${status}")`),
      (error: Error) => finish(false, `error: ${describeProbeError(error)}`),
    );
  });
}

function describeProbeError(error: Error): string {
  if (!(error instanceof GrpcError)) return `health rpc probe failed: ${error.message}`;
  if (error.code === grpcCode.unimplemented) return 'this server does not implement the grpc health protocol';
  return `health rpc probe failed: grpc status ${error.code}: ${error.message}`;
}
