import { podKind } from '@kubelab/api';
import { isSampled, type Span } from '@kubelab/telemetry';
import { objectKeyText } from '../../storage/keys.js';
import type { ObjectCall } from '../objects.js';

/**
 * Starts a span for a binding request that has no trace context, as part of the trace of the pod's latest
 * write. Custom schedulers send no trace context, so without this span a pod's trace would stop before the
 * binding. Returns undefined if that trace is not sampled.
 */
export async function continuePodTrace(request: ObjectCall, name: string): Promise<Span | undefined> {
  const { call, scope, namespace, apiObjects } = request;
  if (call.parent !== undefined) return undefined;
  const key = objectKeyText(podKind, namespace, name);
  const { storage } = apiObjects;
  // If the pod is not cached yet, waits for the cache to catch up. The scheduler may have seen the pod
  // through another apiserver.
  const pod =
    storage.cache(podKind).get(key) ?? (await storage.consistentCache(podKind, call.signal)).get(key);
  const span = scope.tracer?.start('POST pods/binding', 'server', pod?.trace);
  if (span === undefined) return undefined;
  span.set('http.request.method', call.method);
  span.set('url.path', call.path);
  span.set('user_agent.original', call.headers['user-agent'] ?? '');
  span.set('enduser.id', call.user.name);
  span.set('k8s.object', `${namespace}/${name}`);
  span.set('kubelab.trace.continued', true);
  if (isSampled(call.trace)) span.link(call.trace);
  return span;
}
