import { dialWire, noBytes } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import { type KubeletLink, type LinkOptions, responseDeadlineMs } from './contract.js';

/**
 * Connects the apiserver to a kubelab kubelet over the internal wire protocol. https-link.ts does the same
 * for upstream kubelets.
 */
export function openWireLink({ context, tls, nodeName, address, call }: LinkOptions): KubeletLink {
  const client = dialWire(context, { addresses: [address], tls, to: nodeName });
  const callOptions = call === undefined ? {} : { signal: call.signal, trace: call.trace };
  const openStream = (method: string, head: object, deadlineMs = Number.POSITIVE_INFINITY) =>
    client.openStream(method, { head, payload: noBytes }, { deadlineMs, ...callOptions });
  return {
    streamLogs: (container, options) =>
      openStream(
        'kubelet.containerLogs',
        { ...container, ...options },
        options.follow === undefined ? responseDeadlineMs : Number.POSITIVE_INFINITY,
      ),
    openCommand: (type, request) => openStream(type === 'exec' ? 'kubelet.exec' : 'kubelet.attach', request),
    forwardPort: ({ uid }, port) => openStream('kubelet.portForward', { uid, port }),
    httpGet: async (path) => {
      // The `kubelet.page` method returns the response of one of the kubelet's HTTP endpoints, such as
      // /metrics.
      const { head, payload } = await client.request(
        'kubelet.page',
        { head: { path }, payload: noBytes },
        callOptions,
      );
      const field = (name: string): unknown => propertiesOf(head)[name];
      return { code: Number(field('code')), contentType: String(field('contentType')), body: payload };
    },
    fetchUsage: async (deadlineMs) =>
      (await client.request('kubelet.stats', { head: {}, payload: noBytes }, { deadlineMs })).head,
    close: () => void client.close(),
  };
}
