import { once } from 'node:events';
import { createServer } from 'node:https';
import { text } from 'node:stream/consumers';
import type { ApiCluster } from './api-cluster.js';
import { webhookPort } from './programs.js';

const configurationsPath = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const webhookName = 'label.bench.kubelab.dev';
export const webhookLabel = 'seen-by-webhook';
const patch = btoa(JSON.stringify([{ op: 'add', path: `/metadata/labels/${webhookLabel}`, value: 'yes' }]));

/** Runs `work` while this process serves a mutating webhook that adds a label to each new pod. */
export async function withWebhook<T>(cluster: ApiCluster, work: () => Promise<T>): Promise<T> {
  const server = createServer(cluster.tls, async (httpRequest, httpResponse) => {
    const { apiVersion, kind, request } = JSON.parse(await text(httpRequest));
    const response = { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch };
    httpResponse.setHeader('content-type', 'application/json');
    httpResponse.end(JSON.stringify({ apiVersion, kind, response }));
  });
  await once(server.listen(webhookPort, '127.0.0.1'), 'listening');
  const webhook = {
    name: webhookName,
    clientConfig: { url: `https://127.0.0.1:${webhookPort}/`, caBundle: btoa(cluster.tls.ca) },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
  };
  try {
    const { code, body } = await cluster.call('POST', configurationsPath, {
      metadata: { name: webhookName },
      webhooks: [webhook],
    });
    if (code !== 201) throw new Error(`the webhook was refused: ${code} ${body}`);
    return await work();
  } finally {
    server.close();
    server.closeAllConnections();
    await cluster.call('DELETE', `${configurationsPath}/${webhookName}`);
  }
}
