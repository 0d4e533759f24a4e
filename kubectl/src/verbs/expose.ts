import { type Service, serviceKind } from '@kubelab/api';
import { parseLabels } from '../arguments.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { fileFlag } from '../manifests.js';
import { podSpecOf, selectorOf } from '../pods.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import { readSelectedObjects } from '../targets.js';

const exposableKinds = ['Pod', 'Service', 'ReplicationController', 'Deployment', 'ReplicaSet'];

export const expose: Verb = {
  name: 'expose',
  usage: '(TYPE NAME | -f FILE) [--port=PORT] [--target-port=PORT] [--type=NodePort|LoadBalancer]',
  flags: [
    '--port=PORT',
    '--target-port=PORT',
    '--type=TYPE',
    '--name=NAME',
    '--protocol=PROTOCOL',
    '--cluster-ip=ADDRESS',
    '-l, --labels=KEY=VALUE,...',
    '--selector=KEY=VALUE,...',
    '--external-ip=ADDRESS',
    '--session-affinity=None|ClientIP',
    fileFlag,
    ...writeFlags,
  ],
  run: async (session) =>
    session.tryEach(
      await readSelectedObjects(session, { usesFileContents: true, ignoresSelector: true }),
      async (source) => {
        const { args } = session;
        const { kind, metadata } = source.object;
        if (!exposableKinds.includes(kind))
          throw new KubectlError(`cannot expose a ${[kind, source.kind.group].filter(Boolean).join('.')}`);
        const flagSelector = parseLabels(args.text('selector'));
        if (!flagSelector && selectorOf(source.object)?.matchExpressions?.length)
          throw new UnsupportedUsageError(
            'to expose an object with matchExpressions, which a Service cannot have',
          );
        const selector =
          flagSelector ?? (kind === 'Pod' ? metadata.labels : selectorOf(source.object)?.matchLabels);
        if (selector === undefined)
          throw new KubectlError(`the ${kind.toLowerCase()} has no labels to select, and cannot be exposed`);
        const spec = {
          type: args.text('type'),
          clusterIP: args.text('cluster-ip'),
          externalIPs: args.text('external-ip') && args.allValues('external-ip').slice(-1),
          sessionAffinity: args.text('session-affinity'),
          selector,
          ports: buildServicePorts(session, source),
        };
        const labels = parseLabels(args.text('labels')) ?? metadata.labels;
        const name = args.text('name') ?? metadata.name.slice(0, 63);
        const service = {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: labels ? { name, labels } : { name },
          spec,
        };
        await session.create(serviceKind, { ...service, status: { loadBalancer: {} } }, 'exposed');
      },
    ),
};

function buildServicePorts({ args }: Session, source: ObjectWithKind) {
  const service: Service = source.object;
  const declaredPorts =
    source.kind === serviceKind
      ? (service.spec?.ports ?? [])
      : podSpecOf(source).containers.flatMap(({ ports = [] }) =>
          ports.map(({ containerPort: port, protocol }) => ({ port, protocol })),
        );
  const flagPort = args.integer('port');
  const ports = flagPort === undefined ? [...new Set(declaredPorts.map(({ port }) => port))] : [flagPort];
  if (ports.length === 0 && args.text('cluster-ip') !== 'None')
    throw new KubectlError("couldn't find port via --port flag or introspection");
  const targetPortFlag = args.text('target-port');
  return ports.flatMap((port, index) => {
    const declaredProtocols = declaredPorts
      .filter((candidate) => candidate.port === port)
      .map(({ protocol = 'TCP' }) => protocol);
    const protocols =
      declaredProtocols.length === 0 || args.text('protocol')
        ? [args.text('protocol') ?? 'TCP']
        : declaredProtocols;
    const name = ports.length > 1 ? `port-${index + 1}` : undefined;
    return protocols.map((protocol) => ({
      name: protocols.length > 1 ? `port-${index + 1}-${protocol.toLowerCase()}` : name,
      port,
      protocol,
      targetPort:
        targetPortFlag === undefined || /^\d+$/.test(targetPortFlag)
          ? Number(targetPortFlag ?? port)
          : targetPortFlag,
    }));
  });
}
