import { readBoolean, splitProxyPath } from '../../request/request-info.js';
import type { ObjectCall } from '../objects.js';

/**
 * The options of a connection, like Kubernetes' PodExecOptions, PodAttachOptions, PodPortForwardOptions and
 * those of proxies. Webhooks and policies see them. Returns undefined for other subresources.
 */
export function connectOptions({ call, kind, subresource }: ObjectCall): Record<string, unknown> | undefined {
  const { query, path } = call;
  switch (subresource) {
    case 'exec':
    case 'attach': {
      const streams = ['stdin', 'stdout', 'stderr', 'tty'].filter((name) => readBoolean(query, name));
      const { container: [container] = [], command = [] } = query;
      return {
        ...Object.fromEntries(streams.map((name) => [name, true])),
        ...(container === undefined ? {} : { container }),
        ...(subresource === 'exec' ? { command: [...command] } : {}),
      };
    }
    case 'portforward': {
      const ports = (query.ports ?? []).flatMap((text) => text.split(',').map(Number));
      return ports.length === 0 ? {} : { ports };
    }
    case 'proxy':
      return { path: splitProxyPath(path, kind).rest || '/' };
    default:
      return undefined;
  }
}
