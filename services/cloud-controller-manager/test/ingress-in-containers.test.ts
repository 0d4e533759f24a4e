// Tests the Ingress features for clusters whose nodes are containers: fixed NodePorts and fast leader
// failover.

import { type EndpointSlice, endpointSliceKind, type Ingress, type Service, serviceKind } from '@kubelab/api';
import { Client, electionTimes, LeaderElector } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { waitForAbort } from '@kubelab/world';
import t from 'tap';
import { ingressController } from '../src/controllers/ingress.js';
import { ingressKind } from '../src/ingress/kinds.js';
import type { IngressNodePorts } from '../src/ingress/service.js';
import { CloudCluster, controllerUser } from './harness.js';

const serviceName = 'kubelab-ingress';

function startIngressController(cluster: CloudCluster, nodePorts?: IngressNodePorts): void {
  const telemetry = silentTelemetry(cluster.world, 'cloud-controller-manager', 'test');
  cluster.startControllers({ name: 'test' }, [
    ingressController({ host: '127.0.0.1', certificate: undefined, telemetry, nodePorts }),
  ]);
}

t.test('an existing Ingress Service gets the configured NodePorts as soon as they are free', async (t) => {
  const cluster = await CloudCluster.start(t);
  await import('../src/ingress/proxy.js'); // Virtual time does not wait for modules to load.
  startIngressController(cluster);
  await cluster.create<Ingress>(ingressKind, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      ingressClassName: 'kubelab',
      defaultBackend: { service: { name: 'web', port: { number: 80 } } },
    },
  });
  /**
   * Returns the NodePorts for the Service's ports 80, 443, 8080 and 8443, with 0 for a port that has none.
   */
  const readNodePorts = async () => {
    const service = await cluster.find<Service>(serviceKind, serviceName);
    return service?.spec?.ports?.map(({ nodePort = 0 }) => nodePort).join();
  };
  await cluster.waitUntil('the Service has no NodePorts', async () => (await readNodePorts()) === '0,0,0,0');
  await cluster.stopControllers();
  await cluster.createLoadBalancer('other', { type: 'NodePort', ports: [{ port: 80, nodePort: 31_443 }] });
  startIngressController(cluster, { http: 31_080, https: 31_443 });
  await cluster.waitUntil(
    'there is an event',
    async () => (await cluster.events('NodePortTaken')).length > 0,
  );
  await cluster.delete(serviceKind, 'other');
  await cluster.waitUntil('the NodePorts are set', async () => (await readNodePorts()) === '31080,31443,0,0');

  const slices = new Client(cluster.transportOf(controllerUser)).for<EndpointSlice>(endpointSliceKind);
  const staleAddressPatch = { endpoints: [{ addresses: ['10.0.0.9'] }] };
  await cluster.runUntilDone(() =>
    slices.patch({ namespace: 'kube-system', name: serviceName }, 'merge', staleAddressPatch),
  );
  await cluster.advance(1_000);
  const slice = await cluster.runUntilDone(() => slices.get('kube-system', serviceName));
  t.strictSame(slice.endpoints?.[0]?.addresses, ['127.0.0.1'], 'the address of a former leader is replaced');
});

t.test('while Ingresses are served, an unresponsive leader is replaced within five seconds', async (t) => {
  const cluster = await CloudCluster.start(t);
  const transport = cluster.transportOf(controllerUser);
  let needsFastFailover = false;
  let isPartitioned = false;
  const createElector = (identity: string, isUnresponsive: () => boolean) =>
    new LeaderElector({
      world: cluster.world,
      log: silentTelemetry(cluster.world, 'cloud-controller-manager', identity).log,
      client: new Client({
        ...transport,
        request: (request) => (isUnresponsive() ? new Promise(() => {}) : transport.request(request)),
      }),
      name: 'cloud-controller-manager',
      identity,
      isUrgent: () => needsFastFailover,
      lead: waitForAbort,
    });
  const [firstElector, secondElector] = [
    createElector('first', () => isPartitioned),
    createElector('second', () => false),
  ];
  firstElector.start();
  await cluster.waitUntil('the first instance is the leader', () => firstElector.isLeader);
  secondElector.start();
  needsFastFailover = true;
  firstElector.renewNow();
  await cluster.advance(electionTimes.leaseDurationMs);
  t.notOk(secondElector.isLeader);
  isPartitioned = true;
  await cluster.advance(5_000);
  t.ok(secondElector.isLeader);
  await cluster.runUntilDone(() => secondElector.stop());
});
