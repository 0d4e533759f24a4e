import type { StreamHandler } from '@kubelab/wire';

type Handlers = Readonly<Record<string, StreamHandler>>;

/**
 * Wraps stream handlers to translate the pod uid in each request. An apiserver identifies a static pod by the
 * uid of its mirror pod, but the runtime knows only the static pod's uid.
 */
export function withRuntimeUids(handlers: Handlers, toRuntimeUid: (uid: string) => string): Handlers {
  const withTranslatedUid =
    (handler: StreamHandler): StreamHandler =>
    (stream, request, context) => {
      const { head } = request;
      if (typeof head !== 'object' || head === null || !('uid' in head))
        return handler(stream, request, context);
      return handler(stream, { ...request, head: { ...head, uid: toRuntimeUid(String(head.uid)) } }, context);
    };
  return Object.fromEntries(
    Object.entries(handlers).map(([method, handler]) => [method, withTranslatedUid(handler)]),
  );
}
