import { endpointSliceKind, type Ingress, type IngressClass, serviceKind } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import t from 'tap';
import { ingressController } from '../src/controllers/ingress.js';
import { ingressClassKind, ingressKind } from '../src/ingress/kinds.js';
import { createMachineProvider } from '../src/machine/provider.js';
import type { CloudProvider } from '../src/provider.js';
import { CloudCluster } from './harness.js';

const defaultClassAnnotation = 'ingressclass.kubernetes.io/is-default-class';

function startIngressController(cluster: CloudCluster, cloud: CloudProvider = { name: 'test' }): void {
  const telemetry = silentTelemetry(cluster.world, 'cloud-controller-manager', 'cloud-controller-manager-0');
  const controller = ingressController({ host: '127.0.0.1', certificate: undefined, telemetry });
  cluster.startControllers(cloud, [controller]);
}

async function readDefaultAnnotation(cluster: CloudCluster, name = 'kubelab'): Promise<string | undefined> {
  const ingressClass = await cluster.find<IngressClass>(ingressClassKind, name);
  return ingressClass?.metadata.annotations?.[defaultClassAnnotation];
}

const makeNginxClass = (isDefaultClass: boolean): IngressClass => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'nginx', annotations: { [defaultClassAnnotation]: String(isDefaultClass) } },
  spec: { controller: 'k8s.io/ingress-nginx' },
});

t.test('the class kubelab is the default until there is another default class', async (t) => {
  const cluster = await CloudCluster.start(t);
  startIngressController(cluster);
  await cluster.waitUntil(
    'the class is there',
    async () => (await readDefaultAnnotation(cluster)) === 'true',
  );
  await cluster.create(ingressClassKind, makeNginxClass(false));
  await cluster.advance(1_000);
  t.equal(await readDefaultAnnotation(cluster), 'true');
  await cluster.patch(ingressClassKind, 'nginx', makeNginxClass(true));
  await cluster.waitUntil(
    'kubelab is not the default',
    async () => (await readDefaultAnnotation(cluster)) === 'false',
  );
  const ingress = await cluster.create<Ingress>(ingressKind, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace: 'default' },
    spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
  });
  t.equal(ingress.spec?.ingressClassName, 'nginx');
  t.strictSame(cluster.errors, []);
});

t.test('an Ingress gets an event if port 80 cannot be bound', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  const tryPort = async (_: string, port: number) => (port < 443 ? 'notAllowed' : undefined);
  startIngressController(
    cluster,
    createMachineProvider({ loadBalancers: { range: '127.160.0.0/16', tryPort } }),
  );
  await import('../src/ingress/proxy.js'); // Virtual time does not wait for modules to load.
  await cluster.create<Ingress>(ingressKind, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      ingressClassName: 'kubelab',
      tls: [{ hosts: ['web.test'] }],
      defaultBackend: { service: { name: 'web', port: { number: 80 } } },
    },
  });
  await cluster.waitUntil(
    'there is an event',
    async () => (await cluster.events('PortNotServed')).length > 0,
  );
  await cluster.advance(1_000);
  t.strictSame(await cluster.events('PortNotServed'), [
    "PortNotServed: Use port 8080 instead of 80: only root may listen on port 80; 'sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80 | sudo tee -a /etc/sysctl.d/99-kubelab.conf' allows it to all users",
  ]);
});

t.test('a deleted kubelab IngressClass is recreated only when the controller restarts', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.create(ingressClassKind, makeNginxClass(true));
  startIngressController(cluster);
  await cluster.waitUntil(
    'kubelab is not the default',
    async () => (await readDefaultAnnotation(cluster)) === 'false',
  );
  await cluster.delete(ingressClassKind, 'kubelab');
  await cluster.advance(60_000);
  t.equal(await readDefaultAnnotation(cluster), undefined);
  await cluster.stopControllers();
  startIngressController(cluster);
  await cluster.waitUntil(
    'the class exists again',
    async () => (await readDefaultAnnotation(cluster)) !== undefined,
  );
  t.strictSame(cluster.errors, []);
});

t.test('the cleanup after the last Ingress completes although a response is lost', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  const tryPort = async () => undefined;
  startIngressController(
    cluster,
    createMachineProvider({ loadBalancers: { range: '127.160.0.0/16', tryPort } }),
  );
  await import('../src/ingress/proxy.js'); // Virtual time does not wait for modules to load.
  await cluster.create<Ingress>(ingressKind, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace: 'default' },
    spec: { ingressClassName: 'kubelab', defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
  });
  const addressCount = async () =>
    (await cluster.get<Ingress>(ingressKind, 'web')).status?.loadBalancer?.ingress?.length ?? 0;
  await cluster.waitUntil('the Ingress has an address', async () => (await addressCount()) > 0);
  cluster.faults.loseResponse(/DELETE .*services/);
  await cluster.patch(ingressKind, 'web', { spec: { ingressClassName: 'nginx' } });
  await cluster.advance(5_000);
  const leftovers = [
    await cluster.find(serviceKind, 'kubelab-ingress'),
    await cluster.find(endpointSliceKind, 'kubelab-ingress'),
  ];
  t.strictSame([await addressCount(), leftovers], [0, [undefined, undefined]]);
});
