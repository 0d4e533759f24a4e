/**
 * Infers the protocol of a Service's port, so that the built-in client (the probe) of `kubelab test --app`
 * can send suitable requests.
 */
import type { ServicePort } from '@kubelab/api';
import { containersOf, podTemplateOf } from '../install/objects.js';
import type { Backend } from './topology.js';

export interface Protocol {
  readonly scheme: string;
  /** The read-only request of a TCP probe, and text that the response must contain. */
  readonly exchange?: { readonly send?: string; readonly response: string };
}

/** The patterns match a word of a port's name, or a port number. */
const protocols: readonly (readonly [RegExp, Protocol])[] = [
  [/^(grpc|h2c|http2|50051)$/, { scheme: 'tcp' }],
  [/^(https|443|8443)$/, { scheme: 'https' }],
  [/^(http|web|ui|ws|80|8080)$/, { scheme: 'http' }],
  [/^(redis|valkey|6379)$/, { scheme: 'tcp', exchange: { send: 'EXISTS kubelab\r\n', response: ':0' } }],
  [/^(memcached?|11211)$/, { scheme: 'tcp', exchange: { send: 'get kubelab\r\n', response: 'END' } }],
  [/^(nats|4222)$/, { scheme: 'tcp', exchange: { response: 'INFO' } }],
  [/^(zookeeper|2181)$/, { scheme: 'tcp', exchange: { send: 'srvr', response: 'Mode:' } }],
  [/^(postgres(ql)?|mysql|mongo(db)?|amqp|kafka|mqtt|cql|smtp|ssh|ldap|dns|sentinel)$/, { scheme: 'tcp' }],
  [/^(5432|3306|1433|26257|27017|5672|9092|1883|9042|25|22|389|53|26379)$/, { scheme: 'tcp' }],
];
const auxiliaryNamePattern =
  /metric|prom|exporter|monitor|health|admin|manage|debug|webhook|gossip|peer|cluster|internal/;

/** Whether the port's name suggests that it serves metrics, administration or peers rather than users. */
export function isAuxiliary({ name }: ServicePort): boolean {
  return auxiliaryNamePattern.test(name ?? '');
}

/**
 * Checks `appProtocol` first, then the readiness and liveness probes on the port, then port names and
 * numbers. Undefined if nothing is known.
 */
export function inferProtocol({ workloads }: Backend, port: ServicePort): Protocol | undefined {
  const containers = workloads.map(podTemplateOf).flatMap(containersOf);
  const targetPort = port.targetPort ?? port.port;
  const declaredPort = containers
    .flatMap(({ ports }) => ports ?? [])
    .find(({ name, containerPort }) => name === targetPort || containerPort === targetPort);
  const aliases = [targetPort, declaredPort?.name, declaredPort?.containerPort];
  const probeSchemes = containers
    .flatMap(({ readinessProbe, livenessProbe }) => [readinessProbe, livenessProbe])
    .flatMap((probe) => {
      if (probe?.grpc && aliases.includes(probe.grpc.port)) return ['grpc'];
      return probe?.httpGet && aliases.includes(probe.httpGet.port) ? [probe.httpGet.scheme ?? 'http'] : [];
    });
  for (const hint of [port.appProtocol, ...probeSchemes, port.name, ...aliases, port.port]) {
    const words = String(hint).toLowerCase().split(/[-/]/);
    const found = protocols.find(([pattern]) => words.some((word) => pattern.test(word)));
    if (found !== undefined) return found[1];
  }
  return undefined;
}
