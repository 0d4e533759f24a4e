// Conformance check for API aggregation. Flunder is the example kind of Kubernetes' sample-apiserver. `lab`
// is the check's API client, and `lab.id` is the name of its namespace.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect, fieldAt, including } from '../match.js';
import { startPod, untilRunning } from '../pods.js';
import { createCredentials } from '../webhook-server.js';

const check = checkFactoryFor('api-machinery');

/** An API server with one kind, whose objects are in memory. Each object records who created it. */
const apiServerSource = `const flunders = new Map();
const { CERT: cert, KEY: key, GROUP: group, POD_IP } = process.env;
const head = { apiVersion: group + '/v1', kind: 'Flunder' };
const verbs = ['create', 'delete', 'deletecollection', 'get', 'list'];
const resources = [{ name: 'flunders', singularName: 'flunder', namespaced: true, kind: 'Flunder', verbs }];
const answers = {
  GET: (name) => name ? flunders.get(name) : { ...head, kind: 'FlunderList', metadata: {}, items: [...flunders.values()] },
  POST: (_, body, user) => {
    const flunder = { ...head, ...body, user };
    flunders.set(body.metadata.name, flunder);
    return flunder;
  },
  DELETE: (name) => { name ? flunders.delete(name) : flunders.clear(); return { apiVersion: 'v1', kind: 'Status', status: 'Success' }; },
};
require('https').createServer({ cert, key }, (request, response) => {
  let text = '';
  request.on('data', (chunk) => (text += chunk)).on('end', () => {
    const { pathname } = new URL(request.url, 'https://flunders');
    const [, name] = /\\/flunders(?:\\/(.+))?$/.exec(pathname) ?? [];
    const body = pathname.endsWith('/v1')
      ? { apiVersion: 'v1', kind: 'APIResourceList', groupVersion: group + '/v1', resources }
      : pathname.includes('/flunders')
        ? answers[request.method](name, text && JSON.parse(text), request.headers['x-remote-user'])
        : undefined;
    response.writeHead(body ? 200 : 404, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? {}));
  });
}).listen(8443, POD_IP);`;

/** Starts the extension API server in a pod, and returns its CA bundle. */
async function startApiServer(lab: Lab, group: string): Promise<string> {
  const { certPem, keyPem, caBundle } = await createCredentials(`flunders.${lab.id}.svc`);
  const env = Object.entries({ CERT: certPem, KEY: keyPem, GROUP: group });
  await startPod(lab, {
    name: 'flunders',
    container: {
      image: 'node:22-alpine',
      command: undefined,
      args: ['-e', apiServerSource],
      env: env.map(([name, value]) => ({ name, value })),
      readinessProbe: { tcpSocket: { port: 8_443 }, periodSeconds: 1 },
    },
  });
  await untilRunning(lab, 'flunders');
  return caBundle;
}

export const aggregationChecks: readonly ConformanceCheck[] = [
  check(
    'an API server in a pod serves a group of its own',
    async (lab) => {
      const group = `${lab.id}.example.com`;
      const caBundle = await startApiServer(lab, group);
      const spec = { selector: { app: 'flunders' }, ports: [{ port: 443, targetPort: 8_443 }] };
      await lab.create('services', { metadata: { name: 'flunders' }, spec });
      const service = { namespace: lab.id, name: 'flunders', port: 443 };
      await lab.create('apiservices', {
        metadata: { name: `v1.${group}` },
        spec: {
          group,
          version: 'v1',
          service,
          caBundle,
          groupPriorityMinimum: 2_000,
          versionPriority: 200,
        },
      });
      const available = including({ type: 'Available', status: 'True' });
      await lab.untilMatches('apiservices', `v1.${group}`, { status: { conditions: available } });
      expect(fieldAt(await lab.request('GET', '/apis'), 'groups'), including({ name: group }));
      const flundersPath = `/apis/${group}/v1/namespaces/${lab.id}/flunders`;
      const selfReview = await lab.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
        body: {},
      });
      const user = fieldAt(selfReview, 'status.userInfo.username');
      for (const name of ['one', 'two'])
        expect(await lab.request('POST', flundersPath, { body: { metadata: { name } } }), {
          metadata: { name },
          user,
        });
      expect(await lab.request('GET', `${flundersPath}/one`), { kind: 'Flunder' });
      await lab.request('DELETE', `${flundersPath}/one`);
      expect(fieldAt(await lab.request('GET', flundersPath), 'items'), [{ metadata: { name: 'two' } }]);
      await lab.request('DELETE', flundersPath);
      expect(fieldAt(await lab.request('GET', flundersPath), 'items'), []);
    },
    { needs: ['nodes'] },
  ),
];
