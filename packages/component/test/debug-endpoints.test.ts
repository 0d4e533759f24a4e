import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { componentCertificates, ensurePki } from '@kubelab/pki';
import { loadTls } from '@kubelab/pki/load';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, serveWire } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { debugService } from '../src/index.js';

const world = createRealWorld({ host: 'scheduler-0' });
const directory = mkdtempSync(join(tmpdir(), 'kubelab-pages-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));
const loadTlsFor = (certName: string) =>
  loadTls(world, {
    caFile: join(directory, 'ca.crt'),
    certFile: join(directory, `${certName}.crt`),
    keyFile: join(directory, `${certName}.key`),
  });

interface HttpResult {
  readonly code: number;
  readonly text: string;
}

/**
 * Sends a GET request like Prometheus or a health check. `certName` selects the client certificate; undefined
 * means none.
 */
async function httpsGet(port: number, path: string, certName: string | undefined): Promise<HttpResult> {
  const { caPem } = await loadTlsFor('scheduler-0');
  const material = certName === undefined ? undefined : await loadTlsFor(certName);
  const clientCertificate = material === undefined ? {} : { cert: material.certPem, key: material.keyPem };
  return new Promise((resolve, reject) => {
    const httpRequest = request(
      {
        host: '127.0.0.1',
        port,
        path,
        ca: caPem,
        servername: 'scheduler-0',
        agent: false,
        ...clientCertificate,
      },
      (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => resolve({ code: response.statusCode ?? 0, text }));
      },
    );
    httpRequest.on('error', reject);
    httpRequest.end();
  });
}

t.test('any component may read health; only monitoring and operators may read metrics', async (t) => {
  const componentCounts = { etcdMembers: 1, apiservers: 1, electedInstances: 1, nodes: 1 };
  const certificateRequests = componentCertificates({
    ...componentCounts,
    addressesOf: () => [],
    kubernetesServiceAddress: '10.96.0.1',
  });
  await ensurePki(world, directory, certificateRequests);
  const telemetry = silentTelemetry(world, 'scheduler', 'scheduler-0');
  telemetry.metrics.counter('work_total', 'Work.').add({}, 3);
  let isReady = false;
  const debug = debugService({
    world,
    name: 'scheduler-0',
    component: 'scheduler',
    telemetry,
    links: createLinks(),
    running: () => ({ role: () => 'standby', ready: () => isReady }),
    processInfo: () => ({ pid: 1, memoryBytes: 1 }),
  });
  const server = await serveWire(
    { world, telemetry, links: createLinks() },
    { address: { host: '127.0.0.1', port: 0 }, tls: await loadTlsFor('scheduler-0'), services: [debug] },
  );
  t.teardown(() => server.close(0));
  const { port } = server.address;

  t.match(await httpsGet(port, '/healthz', 'scheduler-0'), { code: 200, text: 'ok\n' });
  t.match(await httpsGet(port, '/readyz', 'scheduler-0'), { code: 503, text: 'scheduler-0 is not ready\n' });
  isReady = true;
  t.match(await httpsGet(port, '/readyz', 'node-1'), { code: 200 });
  for (const reader of ['prometheus', 'admin']) {
    const { code, text } = await httpsGet(port, '/metrics', reader);
    t.equal(code, 200, reader);
    t.match(text, /^work_total 3$/m);
    t.match(text, /^kubelab_component_ready 1$/m);
    t.match(text, /^kubelab_component_role\{role="standby"\} 1$/m);
  }
  t.match(await httpsGet(port, '/metrics', 'node-1'), {
    code: 403,
    text: /metrics is forbidden for .* requires the group/,
  });
  t.match(await httpsGet(port, '/anything', 'admin'), { code: 426, text: /speaks WebSocket/ });
  await t.rejects(httpsGet(port, '/healthz', undefined), 'nothing without a certificate');
});
