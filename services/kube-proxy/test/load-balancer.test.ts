// Tests the load balancer, which publishes NodePorts on the user's machine and forwards them to healthy
// nodes.

import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import type { EndpointSlice, Service } from '@kubelab/api';
import { HealthChecks } from '@kubelab/client';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { buildBalancerListeners, selectTargetNodes } from '../src/load-balancer/listeners.js';
import { NodeHealth } from '../src/load-balancer/node-health.js';
import {
  publishedAddress,
  publishedAnnotation,
  publishStatusOf,
} from '../src/load-balancer/published-annotation.js';
import { parsePublishedPorts } from '../src/load-balancer/published-ports.js';
import { TcpProxy } from '../src/proxy/tcp-proxy.adapter.js';
import type { Backend } from '../src/rules/endpoints.js';
import type { DesiredListener } from '../src/rules/rules.js';

const world = createRealWorld({ host: 'load-balancer-test' });
const publishedPorts = parsePublishedPorts(['30080-30099=127.0.0.1:50080', '31080=127.0.0.1:51080']);
const nodes = [1, 2, 3].map((node) => ({ name: `node-${node}`, host: `127.32.77.${node}` }));

const createService = (spec: Service['spec'] = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace: 'default' },
  spec: { type: 'NodePort', clusterIP: '10.96.0.9', ports: [{ port: 80, nodePort: 30_081 }], ...spec },
});

/** A slice with a pod on each of these nodes. */
const sliceWithPodsOn = (...nodeNumbers: number[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 'web-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  endpoints: nodeNumbers.map((node, index) => ({
    addresses: [`10.244.${node}.${index + 2}`],
    nodeName: `node-${node}`,
  })),
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
});

function listenerOf(spec: Service['spec'], slice: EndpointSlice): DesiredListener | undefined {
  return buildBalancerListeners({
    services: [createService(spec)],
    slices: [slice],
    nodes,
    publishedPorts,
    host: '127.0.0.1',
  })[0];
}

const joinNames = (backends: readonly Backend[] = []) => backends.map(({ name }) => name).join(' ');

t.test('a published NodePort forwards to the nodes that serve it', async (t) => {
  const clusterPolicyListener = listenerOf({}, sliceWithPodsOn(1, 1, 3));
  t.equal(joinNames(clusterPolicyListener?.backends), 'node-1 node-2 node-3');
  t.equal(joinNames(listenerOf({ externalTrafficPolicy: 'Local' }, sliceWithPodsOn(2))?.backends), 'node-2');
  t.strictSame(listenerOf({}, sliceWithPodsOn())?.backends, [], 'no backends without pods');
  t.equal(listenerOf({ ports: [{ port: 80, nodePort: 30_100 }] }, sliceWithPodsOn(1)), undefined);
  t.equal(
    listenerOf({ ports: [{ port: 80, nodePort: 30_081, protocol: 'UDP' }] }, sliceWithPodsOn(1)),
    undefined,
  );
});

t.test('nodes that are excluded or created manually get no connections', async (t) => {
  const node = (name: string, labels = {}) => ({
    apiVersion: 'v1' as const,
    kind: 'Node' as const,
    metadata: { name, labels },
    status: { addresses: [{ type: 'InternalIP', address: '10.0.0.1' }] },
  });
  const exclusionLabels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' };
  const targets = selectTargetNodes(
    [node('node-1'), node('node-2', exclusionLabels), node('mine')],
    ['node-1', 'node-2'],
  );
  t.strictSame(targets, [{ name: 'node-1', host: '10.0.0.1' }]);
});

t.test('nodes that fail health checks are avoided, even if they accept connections', async (t) => {
  const startBackend = async (host: string, name: string) => {
    const server = createServer((socket) => socket.end(name)).listen(0, host);
    t.teardown(() => server.close());
    await once(server, 'listening');
    return { server, backend: { name, host, port: (server.address() as AddressInfo).port } };
  };
  const backends = await Promise.all(
    nodes.map(async ({ host, name }) => (await startBackend(host, name)).backend),
  );
  const { server: portHolder, backend: frontend } = await startBackend('127.32.77.9', 'front');
  await new Promise((resolve) => portHolder.close(resolve));
  const failureStates = new Map<string, 'paused' | 'dead'>();
  let checkCount = 0;
  let nowMs = 0;
  // The clock jumps ahead between rounds, and runs normally within a round.
  const clock = { ...world.clock, monotonicMs: () => nowMs + world.clock.monotonicMs() };
  const checks = new HealthChecks({ ...world, clock }, ({ name }) => ({
    check: () => {
      checkCount += 1;
      return failureStates.get(name) === 'paused'
        ? new Promise(() => {})
        : Promise.resolve(!failureStates.has(name));
    },
    close: () => {},
  }));
  const health = new NodeHealth(checks, { kubelet: 1, proxy: 2 });
  health.setNodes(nodes);
  const proxy = new TcpProxy({ world, health, telemetry: silentTelemetry(world, 'load-balancer', 'test') });
  t.teardown(() => proxy.stop());
  const applyBackends = (to: readonly Backend[]) => {
    proxy.apply([{ ...frontend, key: 'front', service: 'web', backends: to, affinityMs: undefined }]);
  };
  applyBackends(backends);
  await proxy.whenBindAttempted();
  const reachedNodes = async () => {
    nowMs += 60_000;
    const responses = await Promise.all(
      [1, 2, 3, 4].map(() => text(connect(frontend)).catch(() => 'refused')),
    );
    return [...new Set(responses)].toSorted().join(' ');
  };
  t.equal(checkCount, 0, 'without connections there are no checks');
  t.equal(await reachedNodes(), 'node-1 node-2 node-3');
  // Without sharing, each of the 4 connections would check 3 kubelets and 3 kube-proxies.
  t.ok(checkCount < 4 * 6, 'connections share a round of checks');
  failureStates.set('node-2', 'dead');
  t.equal(await reachedNodes(), 'node-1 node-3', 'a node whose kubelet is dead is avoided');
  failureStates.clear();
  t.equal(await reachedNodes(), 'node-1 node-2 node-3', 'the node is back');
  for (const { name } of nodes) failureStates.set(`kube-proxy of ${name}`, 'dead');
  t.equal(await reachedNodes(), 'node-1 node-2 node-3', 'if all checks fail, they are ignored');
  failureStates.delete('kube-proxy of node-3');
  t.equal(await reachedNodes(), 'node-3', 'the only healthy node gets all connections');
  applyBackends(backends.slice(0, 2));
  t.equal(await reachedNodes(), 'refused', 'with the policy Local, a node without pods is not used');
  failureStates.clear();
  failureStates.set('kube-proxy of node-1', 'paused');
  t.equal(
    await reachedNodes(),
    'node-2',
    'even the first connection after an idle time avoids a paused node',
  );
});

t.test('the annotation lists the published ports, and unpublished ports get a warning', async (t) => {
  const ports = [
    { port: 80, nodePort: 30_099 },
    { port: 80, nodePort: 30_099, protocol: 'UDP' },
    { port: 81, nodePort: 32_000 },
    { port: 82 },
  ];
  const { annotation = '', warnings } = publishStatusOf(createService({ ports }), publishedPorts);
  t.equal(annotation, '80/TCP=127.0.0.1:50099, 80/UDP=none, 81/TCP=none');
  t.match(warnings, [/80\/UDP .* only TCP/, /81\/TCP .* 32000 is not published\. .* in 30080-30099/]);
  const annotatedService = {
    ...createService(),
    metadata: { name: 'web', annotations: { [publishedAnnotation]: annotation } },
  };
  t.strictSame(
    ports.map((port) => publishedAddress(annotatedService, port)),
    ['127.0.0.1:50099', undefined, undefined, undefined],
  );
  t.strictSame(publishStatusOf(createService({ ports: [{ port: 80 }] }), publishedPorts), {
    annotation: undefined,
    warnings: [],
  });
  t.throws(
    () => parsePublishedPorts(['30099-30080=127.0.0.1:1']),
    /--node-ports must be FIRST-LAST=HOST:PORT/,
  );
});
