import { readBoolean, splitProxyPath } from '../../request/request-info.js';
import type { ObjectCall } from '../objects.js';

/**
 * Builds the options object that admission webhooks and policies receive for an exec, attach, portforward or
 * proxy request, such as PodExecOptions. Returns undefined for other subresources.
 */
export function buildConnectOptions({
  call,
  kind,
  subresource,
}: ObjectCall): Record<string, unknown> | undefined {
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
