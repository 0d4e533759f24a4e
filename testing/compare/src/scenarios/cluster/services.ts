// Services, Endpoints and EndpointSlices. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. `covers` lists the controllers under test. `snapshot` records the objects and Events under a
// label. An `exclusive` scenario runs alone in the cluster. `divergence` names a documented, intentional
// difference.

import type { Scenario } from '../../contract.js';
import { appMetadata, inZone, makeManifest, makePod, makeService, withContainer } from './objects.js';
import { createAndSettle, deleteAndWait, schedulePods, untilEvent, untilGone } from './steps.js';

const podWithPorts = (name: string, ports: Readonly<Record<string, number>>, image = 'web') =>
  makePod(
    appMetadata(name),
    withContainer({
      image,
      ports: Object.entries(ports).map(([port, containerPort]) => ({ name: port, containerPort })),
    }),
  );
const unreadySpec = withContainer({ image: 'unready' });
/**
 * Kubernetes may write an EndpointSlice without ports several times, and only the first write sets the
 * last-change-trigger-time annotation. The affected fields are not compared.
 */
const ignoreTriggerTimes = {
  nondeterministic: [
    'EndpointSlice.metadata.generation',
    'EndpointSlice.metadata.annotations',
    'EndpointSlice.metadata.managedFields.fieldsV1.f:metadata.f:annotations',
  ],
};

export const serviceScenarios: readonly Scenario[] = [
  {
    name: 'endpoints-lifecycle',
    covers: ['endpoints', 'endpointslice'],
    async run(session) {
      await session.create(makeService(appMetadata('web')));
      await session.snapshot('no pods');
      await schedulePods(session, makePod(appMetadata('a'), unreadySpec));
      await session.snapshot('not ready');
      await session.kubelet.setPod('a', 'ready');
      await session.snapshot('ready');
      await session.kubectl('get endpoints,endpointslices');
      await session.kubectl('describe service web');
      await session.kubelet.holdTermination(true);
      await session.delete('pods/a');
      await session.snapshot('terminating');
      await session.kubelet.holdTermination(false);
      await session.snapshot('gone');
      await session.delete('services/web');
      await session.snapshot('no Service');
    },
  },
  {
    name: 'endpoints-ports',
    covers: ['endpoints', 'endpointslice'],
    async run(session) {
      await schedulePods(
        session,
        podWithPorts('a', { http: 80, admin: 90 }),
        podWithPorts('b', { http: 80 }),
        podWithPorts('c', { http: 81, admin: 90 }, 'unready'),
      );
      await session.create(
        makeService('named', {
          ports: [
            { name: 'http', port: 80, targetPort: 'http', appProtocol: 'http' },
            { name: 'admin', port: 90, targetPort: 'admin' },
          ],
        }),
        makeService('mistyped', { ports: [{ port: 80, targetPort: 'htpp' }] }),
      );
      await session.snapshot('resolved', ignoreTriggerTimes);
      await session.patch('services/mistyped', { spec: { ports: [{ port: 80, targetPort: 80 }] } });
      await session.snapshot('corrected', { nondeterministic: ['EndpointSlice.metadata.generation'] });
    },
  },
  {
    name: 'endpoints-headless',
    covers: ['endpoints', 'endpointslice'],
    async run(session) {
      await schedulePods(
        session,
        makePod(appMetadata('a'), { hostname: 'a', subdomain: 'peers', ...unreadySpec }),
        makePod(appMetadata('done'), { restartPolicy: 'Never', ...withContainer({ image: 'succeeded' }) }),
      );
      await session.create(
        makeService('peers', { clusterIP: 'None', publishNotReadyAddresses: true }),
        makeService('portless', { clusterIP: 'None', ports: [] }),
        makeService('external', { type: 'ExternalName', externalName: 'example.com' }),
      );
      await session.snapshot('published', ignoreTriggerTimes);
      await session.kubelet.holdTermination(true);
      await session.delete('pods/a');
      await session.snapshot('terminating');
      await session.kubelet.holdTermination(false);
    },
  },
  {
    name: 'endpoints-service-changes',
    covers: ['endpoints', 'endpointslice', 'endpointslicemirroring'],
    async run(session) {
      await schedulePods(session, makePod(appMetadata('a')), makePod(appMetadata('b', 'db')));
      await createAndSettle(session, makeService('web'), makeService('alias'));
      await session.patch('services/web', { metadata: { labels: { team: 'red' } } });
      await session.snapshot('labelled');
      await session.patch('services/web', { spec: { selector: { app: 'db' } } });
      await session.snapshot('another selector');
      await session.patch('services/web', { spec: { selector: null } });
      await session.patch('services/alias', {
        spec: { type: 'ExternalName', externalName: 'example.com', internalTrafficPolicy: null },
      });
      await session.request({ path: `/api/v1/namespaces/${session.namespace}/services/alias` });
      await session.snapshot('no selector');
      await session.patch('services/web', { spec: { selector: { app: 'web' } } });
      await session.snapshot('a selector again');
    },
  },
  {
    name: 'service-external-name',
    divergence: '`internalTrafficPolicy` of an ExternalName Service',
    async run(session) {
      await createAndSettle(session, makeService('alias'));
      await session.patch('services/alias', { spec: { type: 'ExternalName', externalName: 'example.com' } });
      await session.snapshot('as a watch shows it');
    },
  },
  {
    name: 'endpoints-orphaned',
    covers: ['endpointslice', 'garbage-collector'],
    async run(session) {
      await createAndSettle(session, makeService('web'));
      await session.delete('services/web', { propagationPolicy: 'Orphan' });
      await session.snapshot('orphaned');
      await session.create(makeService('web'));
      await session.snapshot('created again');
    },
  },
  {
    name: 'endpoints-repair',
    covers: ['endpoints', 'endpointslice'],
    async run(session) {
      await schedulePods(session, makePod(appMetadata('a')));
      await createAndSettle(session, makeService('web'));
      await session.delete('endpoints/web');
      await session.kubectl('delete endpointslices --all --wait=false');
      await session.until('a new slice', async () => (await session.list('endpointslices')).length);
      await session.snapshot('made again');
      await session.kubectl('label pod a app-');
      await session.snapshot('left');
    },
  },
  {
    name: 'endpoints-mirroring',
    covers: ['endpointslicemirroring'],
    async run(session) {
      const ports = [{ name: 'sql', port: 5432, appProtocol: 'postgresql' }];
      const subsets = [
        {
          addresses: [{ ip: '192.0.2.1', hostname: 'db' }],
          notReadyAddresses: [{ ip: '2001:db8::1' }],
          ports,
        },
      ];
      await session.create(
        makeService('db', { selector: undefined, ports }),
        makeManifest('v1', 'Endpoints', { ...appMetadata('db'), annotations: { note: 'kept' } }, { subsets }),
      );
      await session.snapshot('mirrored');
      await session.patch('endpoints/db', {
        subsets: ['192.0.2.2', '192.0.2.3'].map((ip) => ({ addresses: [{ ip }], ports: [{ port: 1 }] })),
      });
      await session.snapshot('two subsets with one port');
      await session.kubectl('label endpoints db endpointslice.kubernetes.io/skip-mirror=true');
      await session.snapshot('skipped');
      await session.delete('services/db');
      await session.snapshot('no Service');
    },
  },
  {
    name: 'traffic-distribution',
    covers: ['endpointslice'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', inZone('a'));
      await session.kubelet.addNode('b');
      await schedulePods(
        session,
        makePod(appMetadata('a'), { nodeName: 'a' }),
        makePod(appMetadata('b'), { nodeName: 'b' }),
        makePod(appMetadata('c'), { nodeName: 'a', ...unreadySpec }),
      );
      for (const trafficDistribution of ['PreferClose', 'PreferSameZone', 'PreferSameNode'])
        await session.create(makeService(trafficDistribution.toLowerCase(), { trafficDistribution }));
      await session.snapshot('hints');
      await session.patch('services/preferclose', { spec: { trafficDistribution: null } });
      await session.snapshot('no hints');
    },
  },
  {
    name: 'topology-mode',
    covers: ['endpointslice'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
      await schedulePods(session, makePod(appMetadata('a'), { nodeName: 'a' }));
      const ignoreEventCounts = { nondeterministic: ['Event.count'] };
      await session.create(
        makeService({ name: 'web', annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } }),
      );
      await session.snapshot('too few endpoints', ignoreEventCounts);
      await schedulePods(session, makePod(appMetadata('b'), { nodeName: 'b' }));
      await session.snapshot('hints', ignoreEventCounts);
      await schedulePods(session, makePod(appMetadata('c'), { nodeName: 'b' }));
      await session.snapshot('uneven', ignoreEventCounts);
      await deleteAndWait(session, 'pods/c');
      await session.kubectl('annotate service web service.kubernetes.io/topology-mode-');
      await session.snapshot('disabled', ignoreEventCounts);
    },
  },
  {
    name: 'endpoints-port-order',
    covers: ['endpoints', 'endpointslice'],
    async run(session) {
      await schedulePods(session, makePod(appMetadata('a')));
      const ports = Object.entries({
        http: 80,
        https: 443,
        admin: 90,
        metrics: 9090,
        sql: 5432,
        grpc: 8000,
      }).map(([name, port]) => ({ name, port }));
      await session.create(
        makeService('web', {
          ports: [
            ...ports,
            { name: 'dns', port: 53, protocol: 'UDP' },
            { name: 'h2', port: 81, appProtocol: 'h2c' },
          ],
        }),
      );
      await session.snapshot('many ports');
    },
  },
  {
    name: 'endpoints-without-node',
    covers: ['endpointslice'],
    async run(session) {
      await createAndSettle(session, makeService('web'));
      await session.create(makePod(appMetadata('a'), { nodeName: 'nowhere' }));
      await session.kubelet.setPod('a', 'ready');
      await untilEvent(session, 'FailedToUpdateEndpointSlices');
      session.record('slices', await session.list('endpointslices'));
      // The pod garbage collector would otherwise delete the pod at an unpredictable time.
      await session.delete('pods/a', { gracePeriodSeconds: 0 });
      await session.snapshot('reported');
    },
  },
  {
    name: 'service-cidr-protection',
    covers: ['service-cidr'],
    exclusive: true,
    slow: true,
    async run(session) {
      const target = `servicecidrs/${session.namespace}`;
      await createAndSettle(
        session,
        makeManifest('networking.k8s.io/v1', 'ServiceCIDR', session.namespace, {
          spec: { cidrs: ['10.97.0.0/24'] },
        }),
      );
      await session.create(makeService('web', { clusterIP: '10.97.0.9', selector: undefined }));
      await session.snapshot('ready');
      await session.delete(target);
      await session.snapshot('in use');
      await session.delete('services/web');
      await untilGone(session, target);
    },
  },
];
