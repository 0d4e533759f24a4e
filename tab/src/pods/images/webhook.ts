import { propertiesOf } from '@kubelab/world/helpers';
import type { Program } from '../system/contract.js';
import { listen, waitForSigterm } from './serve.js';

/**
 * A simulated admission webhook that allows every request. It imitates images/kubelab/webhook, without TLS.
 */
export const webhookServer: Program = (task) => {
  listen(task, 8443, {
    http: ({ body = '' }) => {
      try {
        const { apiVersion, kind, request } = propertiesOf(JSON.parse(body));
        const { operation, namespace, uid } = propertiesOf(request);
        task.stdout(`allows ${operation} in ${namespace}\n`);
        return { status: 200, body: JSON.stringify({ apiVersion, kind, response: { uid, allowed: true } }) };
      } catch (error) {
        if (!(error instanceof SyntaxError)) throw error;
        return { status: 400, body: 'expected JSON\n' };
      }
    },
  });
  return waitForSigterm(task);
};
