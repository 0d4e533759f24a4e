// Maps the gRPC errors of a CRI runtime (containerd or CRI-O) to RuntimeErrors.

import { GrpcError, grpcCode } from '@kubelab/wire/grpc';
import { RuntimeError } from '../cri.js';

export class NotFoundError extends RuntimeError {}
/** The runtime did not respond in time. */
export class DeadlineExceededError extends RuntimeError {}

export function rethrowAsRuntimeError(error: unknown): never {
  if (!(error instanceof GrpcError)) throw error;
  if (error.code === grpcCode.notFound) throw new NotFoundError(error.message);
  if (error.code === grpcCode.deadlineExceeded) throw new DeadlineExceededError(error.message);
  throw new RuntimeError(error.message);
}
