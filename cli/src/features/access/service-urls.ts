import type { Ingress, Service, ServicePort } from '@kubelab/api';
import { publishedAddress } from '@kubelab/kube-proxy';
import { publishedAddresses } from '@kubelab/supervisor/rootless';

/** A URL at which this machine reaches a port of a Service, or a host and path of an Ingress. */
export interface ServiceUrl {
  readonly namespace: string;
  readonly name: string;
  /** `NodePort`, `LoadBalancer` or `Ingress`. */
  readonly type: string;
  /** The port in the cluster: `80/TCP`. */
  readonly port: string;
  /** Absent if the port is not reachable from this machine. */
  readonly url?: string | undefined;
  /** The Host header that requests to an Ingress must send. */
  readonly host?: string | undefined;
}

export interface UrlsInput {
  readonly services: readonly Service[];
  readonly ingresses: readonly Ingress[];
  /** The Service in front of the built-in ingress controller. */
  readonly ingressService: Service | undefined;
  /** Whether the cluster runs in Docker containers instead of as local processes. */
  readonly inContainers: boolean;
}

/**
 * Returns the URLs of Services and of the Ingresses that the built-in controller serves, for `kubelab
 * services`.
 */
export function serviceUrls(input: UrlsInput): ServiceUrl[] {
  return [
    ...input.services.flatMap((service) => urlsOfService(service, input.inContainers)),
    ...input.ingresses.flatMap((ingress) => urlsOfIngress(ingress, input)),
  ];
}

function urlsOfService(service: Service, inContainers: boolean): ServiceUrl[] {
  const { namespace = '', name } = service.metadata;
  const { type, ports = [] } = service.spec ?? {};
  if (type !== 'NodePort' && type !== 'LoadBalancer') return [];
  const hasNodePorts = ports.some(({ nodePort }) => nodePort !== undefined);
  return ports.flatMap((port) => {
    // If only some ports have a NodePort, the others are not meant to be reached from outside.
    if (inContainers && hasNodePorts && port.nodePort === undefined) return [];
    const row = { namespace, name, type, port: `${port.port}/${port.protocol ?? 'TCP'}` };
    const urls = reachableAddresses(service, port, inContainers).map(
      (address) => `${guessScheme(port)}://${address}`,
    );
    return urls.length === 0 ? [row] : urls.map((url) => ({ ...row, url }));
  });
}

function urlsOfIngress(
  { metadata, spec, status }: Ingress,
  { ingressService, inContainers }: UrlsInput,
): ServiceUrl[] {
  const address = ingressService?.status?.loadBalancer?.ingress?.[0]?.ip;
  const isServed = address !== undefined && status?.loadBalancer?.ingress?.[0]?.ip === address;
  if (ingressService === undefined || !isServed) return [];
  const routes = (spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path = '/' }) => ({ host, path })),
  );
  if (spec?.defaultBackend !== undefined) routes.push({ host: undefined, path: '/' });
  const schemes = (spec?.tls ?? []).length === 0 ? ['http'] : ['http', 'https'];
  const { namespace = '', name } = metadata;
  return schemes.flatMap((scheme) => {
    // A cluster of processes uses the alternative ports, because 80 and 443 need root.
    const portName = inContainers ? scheme : `${scheme}-alt`;
    const port = ingressService.spec?.ports?.find((candidate) => candidate.name === portName);
    if (port === undefined) return [];
    const [hostPort] = reachableAddresses(ingressService, port, inContainers);
    const row = { namespace, name, type: 'Ingress', port: `${port.port}/TCP` };
    return routes.map(({ host, path }) => ({
      ...row,
      url: hostPort && `${scheme}://${hostPort}${path}`,
      host,
    }));
  });
}

/** Returns each HOST:PORT of this machine that forwards to the Service port. */
function reachableAddresses(service: Service, port: ServicePort, inContainers: boolean): string[] {
  if (inContainers) return [publishedAddress(service, port) ?? []].flat();
  const addresses = publishedAddresses({ ...service, spec: { ...service.spec, ports: [port] } });
  return addresses.map(({ host, port: portNumber }) => `${host}:${portNumber}`);
}

/** Well-known servers that do not speak HTTP, with their ports. */
const nonHttpServers = {
  ssh: 22,
  smtp: 25,
  dns: 53,
  ldap: 389,
  mssql: 1433,
  mqtt: 1883,
  zookeeper: 2181,
  mysql: 3306,
  nats: 4222,
  postgres: 5432,
  amqp: 5672,
  redis: 6379,
  cassandra: 9042,
  kafka: 9092,
  memcache: 11_211,
  mongo: 27_017,
  grpc: 50_051,
};

/**
 * Matches port names that start with a non-HTTP server's name but belong to an HTTP UI or exporter, such as
 * `mongo-express`, `kafka-ui`.
 */
const webSuffixPattern =
  /(express|ui|web|https?|admin|console|dashboard|commander|insight|manager|management|exporter|metrics|rest|api|gateway|connect)$/;
const webPorts = [80, 443, 3000, 8000, 8080, 8081, 8443];

/**
 * Returns whether a port name suggests the server's native, non-HTTP protocol. True for `mongodb` and
 * `redis-sentinel`, false for `redis-stats` on port 80.
 */
function isProtocolName(name: string, server: string, port: number): boolean {
  if (!name.startsWith(server) || webSuffixPattern.test(name)) return false;
  return /^(db|ql|d|s|x)?(-(tcp|tls|port|\d+))?$/.test(name.slice(server.length)) || !webPorts.includes(port);
}

/**
 * Returns the URL scheme of a Service port. Without `appProtocol`, guesses from the port's name and numbers.
 * Most Services speak HTTP.
 */
function guessScheme({ protocol = 'TCP', appProtocol, name = '', port, targetPort }: ServicePort): string {
  if (protocol !== 'TCP') return protocol.toLowerCase();
  if (appProtocol !== undefined)
    return appProtocol === 'http' || appProtocol === 'https' ? appProtocol : 'tcp';
  const isNonHttp = Object.entries(nonHttpServers).some(
    ([server, portNumber]) =>
      port === portNumber ||
      targetPort === portNumber ||
      [name, String(targetPort)].some((text) => isProtocolName(text, server, port)),
  );
  if (isNonHttp && !name.startsWith('http')) return 'tcp';
  return name.startsWith('https') || port === 443 || port === 8443 ? 'https' : 'http';
}
