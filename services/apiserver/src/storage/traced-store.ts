import type { Store, StoreCallOptions } from '@kubelab/store';
import type { Tracer } from '@kubelab/telemetry';

/**
 * Adds a span for each transaction of a sampled request. The span's trace context is stored with the
 * revision, so watch events continue the trace.
 */
export function tracedStore(store: Store, tracer: Tracer): Store {
  return {
    range: (request, options) => store.range(request, options),
    txn: async (request, options) => {
      const span = tracer.start('store txn', 'client', options?.trace);
      if (span === undefined) return store.txn(request, options);
      const [firstOperation] = request.success;
      span.set('db.system.name', 'etcd');
      span.set('db.operation.name', firstOperation?.type ?? 'txn');
      if (firstOperation !== undefined && 'key' in firstOperation)
        span.set('kubelab.store.key', Buffer.from(firstOperation.key).toString());
      try {
        const tracedOptions: StoreCallOptions = { ...options, trace: span.traceparent };
        const response = await store.txn(request, tracedOptions);
        span.set('kubelab.store.revision', response.header.revision);
        span.end(response.succeeded ? undefined : 'a condition did not hold');
        return response;
      } catch (error) {
        span.end(error);
        throw error;
      }
    },
    watch: (request, options) => store.watch(request, options),
    compact: (revision, options) => store.compact(revision, options),
    leaseGrant: (request, options) => store.leaseGrant(request, options),
    leaseRevoke: (id, options) => store.leaseRevoke(id, options),
    leaseKeepAlive: (id, options) => store.leaseKeepAlive(id, options),
    leaseTimeToLive: (id, options) => store.leaseTimeToLive(id, options),
    leaseLeases: (options) => store.leaseLeases(options),
    status: (options) => store.status(options),
    close: () => store.close(),
  };
}
