// `kubectl port-forward` and `kubectl proxy` for the browser terminal. The simulated network has no byte
// streams to tunnel, so these commands check authorization and look up the pod through the API, and then call
// the pod's server directly.

import { ApiError, isObject, type Pod, podKind, type Service, serviceKind } from '@kubelab/api';
import { KubectlError, type Session as KubectlSession, resolvePods } from '@kubelab/kubectl';
import { ConnectError, type HttpRequest, type HttpResponse } from '../../pods/network/contract.js';
import { enforceLengthLimit } from '../../pods/system/errors.js';
import type { BrowserKubectlVerb, Session } from '../session.js';

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;
const proxyPathPattern =
  /^\/api\/v1\/namespaces\/([^/]+)\/(pods|services)\/(?:http:)?([^/:]+)(?::([^/]*))?\/proxy\/?(.*)/;

async function requireAccess(
  kubectl: KubectlSession,
  attributes: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: attributes },
  };
  const path = `/apis/${review.apiVersion}/selfsubjectaccessreviews`;
  const { status } = await kubectl.requestObject({
    method: 'POST',
    path,
    body: Buffer.from(JSON.stringify(review)),
  });
  if (!isObject(status) || status.allowed !== true)
    throw new KubectlError(
      `forbidden: the user cannot ${attributes.verb} resource "${attributes.resource}/${attributes.subresource}"`,
    );
}

/**
 * Returns the container port for a port name or number. If `service` is given, the name or number refers to a
 * Service port. An empty string selects the first port.
 */
function resolvePort(pod: Pod, service: Service | undefined, requestedPort: string): number {
  const servicePort = service?.spec?.ports?.find(({ name, port }) =>
    ['', name, String(port)].includes(requestedPort),
  );
  if (service && !servicePort)
    throw new KubectlError(`Service ${service.metadata.name} does not have a service port ${requestedPort}`);
  const target = String(servicePort?.targetPort ?? requestedPort);
  const declaredPort = pod.spec?.containers
    .flatMap(({ ports = [] }) => ports)
    .find(({ name }) => ['', name].includes(target));
  const port = declaredPort?.containerPort ?? Number(target || 80);
  if (Number.isInteger(port) && port > 0 && port <= 65_535) return port;
  throw new KubectlError(`Pod '${pod.metadata.name}' does not have a named port '${target}'`);
}

async function resolveTarget(kubectl: KubectlSession, targetName: string, namespace = kubectl.namespace) {
  const [pod] = await resolvePods(kubectl, targetName, namespace);
  const name = /^(?:svc|services?)\/(.*)/.exec(targetName)?.[1];
  const service =
    name === undefined ? undefined : await kubectl.client.for<Service>(serviceKind).get(namespace, name);
  return { pod, service };
}

async function sendRequest(
  { context }: Session,
  pod: Pod,
  port: number,
  request: HttpRequest,
): Promise<HttpResponse> {
  const server = context.pods.serverAt({ host: pod.status?.podIP ?? '', port });
  if (server?.http === undefined)
    throw new KubectlError(`no HTTP server listens on port ${port} of pod ${pod.metadata.name}`);
  return server.http(request);
}

const isExpectedError = (error: unknown) => error instanceof ApiError || error instanceof KubectlError;

export const portForward: BrowserKubectlVerb = {
  name: 'port-forward',
  usage: '(POD | TYPE/NAME) [LOCAL_PORT:]PORT...',
  flags: ['--address=ADDRESS'],
  async run(kubectl, task, session) {
    const [targetName, ...portMappings] = kubectl.args.positionals;
    if (
      targetName === undefined ||
      portMappings.length === 0 ||
      !portMappings.every((mapping) => /^(\d{0,5}:)?[\w-]+$/.test(mapping))
    )
      throw kubectl.usageError('TYPE/NAME and list of ports are required for port-forward');
    const { pod, service } = await resolveTarget(kubectl, targetName);
    const { namespace, name } = pod.metadata;
    if (pod.status?.phase !== 'Running')
      throw new KubectlError(
        `unable to forward port because pod is not running. Current status=${pod.status?.phase}`,
      );
    await requireAccess(kubectl, {
      verb: 'create',
      resource: 'pods',
      subresource: 'portforward',
      namespace,
      name,
    });
    await new Promise<void>((stop, fail) => {
      for (const mapping of portMappings) {
        const [localPort = '', remotePort = localPort] = mapping.split(':');
        const port = resolvePort(pod, service, remotePort);
        const http = async (request: HttpRequest) => {
          try {
            await kubectl.client.for(podKind).get(namespace, name);
            return await sendRequest(session, pod, port, request);
          } catch (error) {
            if (!isExpectedError(error)) throw error;
            fail(new KubectlError(`lost connection to pod: ${error.message}`));
            throw new ConnectError('reset', { host: 'localhost', port: boundPort });
          }
        };
        const boundPort: number = session.ports.listen(
          task,
          /\D/.test(localPort) ? port : Number(localPort),
          {
            http,
            stop,
          },
        );
        kubectl.print(
          `Forwarding from ${kubectl.args.text('address') ?? '127.0.0.1'}:${boundPort} -> ${port}`,
        );
      }
    });
  },
};

export const proxy: BrowserKubectlVerb = {
  name: 'proxy',
  usage: '[--port=8001]',
  flags: ['-p, --port=NUMBER'],
  run: (kubectl, task, session) =>
    new Promise<void>((stop) => {
      const http = (request: HttpRequest) =>
        (proxyPathPattern.test(request.path)
          ? proxyToPod(kubectl, session, request)
          : proxyToApi(kubectl, request)
        ).catch((error: unknown) => {
          if (!isExpectedError(error)) throw error;
          return { status: error instanceof ApiError ? error.code : 503, body: `${error.message}\n` };
        });
      const port = session.ports.listen(task, kubectl.args.integer('port') ?? 8001, { http, stop });
      kubectl.print(`Starting to serve on 127.0.0.1:${port}`);
    }),
};

async function proxyToPod(
  kubectl: KubectlSession,
  session: Session,
  request: HttpRequest,
): Promise<HttpResponse> {
  const [, namespace, resource, name, port = '', podPath] = proxyPathPattern.exec(request.path) ?? [];
  await requireAccess(kubectl, {
    verb: request.method === 'GET' ? 'get' : 'create',
    resource,
    subresource: 'proxy',
    namespace,
    name,
  });
  const { pod, service } = await resolveTarget(kubectl, `${resource}/${name}`, namespace);
  return sendRequest(session, pod, resolvePort(pod, service, port), { ...request, path: `/${podPath}` });
}

async function proxyToApi({ connection }: KubectlSession, request: HttpRequest): Promise<HttpResponse> {
  const [path = '/', search] = request.path.split('?');
  const query = Object.fromEntries(new URLSearchParams(search));
  const method = methods.find((candidate) => candidate === request.method.replace('HEAD', 'GET'));
  if (method === undefined || /^(true|1)$/.test(query.watch ?? query.follow ?? ''))
    return {
      status: 400,
      body: `The simulated proxy supports only ${methods.join(', ')}, without watches.\n`,
    };
  const stream = await connection.transport.stream({
    method,
    path,
    query,
    headers: request.headers,
    body: Buffer.from(request.body ?? ''),
  });
  const decoder = new TextDecoder();
  let body = '';
  for await (const { bytes } of stream)
    body = enforceLengthLimit(body + decoder.decode(bytes, { stream: true }));
  return { status: stream.code, headers: stream.headers, body };
}
