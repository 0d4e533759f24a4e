import type { ApiserverConfig } from '@kubelab/apiserver';
import { type NetworkClient, nodeErrorText } from '../pods/network/client.js';
import { ConnectError, returnConnectError } from '../pods/network/contract.js';

/**
 * Returns the function with which a simulated apiserver calls webhooks. It supports only webhooks behind
 * Services, and uses no TLS.
 */
export function createWebhookCaller(client: NetworkClient): NonNullable<ApiserverConfig['callWebhook']> {
  return async ({ url, connectTo, timeoutMs }, body) => {
    if (connectTo === undefined)
      throw new Error('a cluster in a browser tab can call a webhook only through a Service, not by URL');
    const { host, pathname: path } = new URL(url);
    const response = await client
      .request(connectTo, { method: 'POST', path, headers: { host }, body }, { timeoutMs })
      .catch(returnConnectError);
    if (response instanceof ConnectError)
      throw new Error(nodeErrorText(response, 'context deadline exceeded'));
    return { code: response.status, text: response.body };
  };
}
