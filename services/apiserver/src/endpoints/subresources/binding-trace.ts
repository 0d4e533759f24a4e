import { podKind } from '@kubelab/api';
import { isSampled, type Span } from '@kubelab/telemetry';
import { objectKeyText } from '../../storage/keys.js';
import type { ObjectCall } from '../objects.js';

/**
 * Custom schedulers send no trace context, so the trace of a pod would end before its binding. Begins a span
 * for such a request in the trace of the pod's latest write. Returns undefined if that trace is not sampled.
 */
export async function continuePodTrace(request: ObjectCall, name: string): Promise<Span | undefined> {
  const { call, scope, namespace, apiObjects } = request;
  if (call.parent !== undefined) return undefined;
  const key = objectKeyText(podKind, namespace, name);
  const { storage } = apiObjects;
  // If the pod is missing, waits for the cache: the scheduler may have got it from another apiserver.
  const pod = storage.cache(podKind).get(key) ?? (await storage.fresh(podKind, call.signal)).get(key);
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
