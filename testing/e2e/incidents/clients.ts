import http from 'node:http';
import https from 'node:https';
import type { ComposeCluster } from '../containers/compose-cluster.js';
import { readCredentials } from '../src/api-request.js';
import { type HttpResponse, readResponse } from '../src/http.js';
import type { ClientRecord } from '../src/incident-judge.js';

const periodMs = 200;
const timeoutMs = 2_000;

/**
 * A client outside the cluster that records when its requests succeed. Tests use it as an independent
 * measurement of the outages in incident reports.
 */
export interface Client extends ClientRecord {
  stop(): void;
}

/** Starts clients that write to the API and request examples/echo.yaml, through the published ports. */
export function startClients(cluster: ComposeCluster): Client[] {
  const { server, ...tls } = readCredentials(cluster.kubeconfig);
  const writeConfigMap = (agent: http.Agent, name: string) => {
    const url = `${server}/api/v1/namespaces/default/configmaps/${name}?fieldManager=client`;
    const headers = { 'content-type': 'application/apply-patch+yaml' };
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { time: `${Date.now()}` } };
    const request = https.request(url, {
      agent,
      method: 'PATCH',
      headers,
      signal: AbortSignal.timeout(timeoutMs),
    });
    return readResponse(request.end(JSON.stringify(body)), url);
  };
  const requestEcho = (agent: http.Agent) => {
    const url = `http://127.0.0.1:${cluster.publishedPort(30_080)}/`;
    return readResponse(http.get(url, { agent, signal: AbortSignal.timeout(timeoutMs) }), url);
  };
  return (['new', 'kept-alive'] as const).flatMap((connections) => {
    const keepAlive = connections === 'kept-alive';
    return [
      startClient({ target: 'api', connections }, new https.Agent({ keepAlive, ...tls }), (agent) =>
        writeConfigMap(agent, connections),
      ),
      startClient(
        { target: 'service/default/echo', connections },
        new http.Agent({ keepAlive }),
        requestEcho,
      ),
    ];
  });
}

/** Requests on new connections may overlap, so a timeout does not delay the detection of a recovery. */
function startClient(
  kind: Pick<Client, 'target' | 'connections'>,
  agent: http.Agent,
  send: (agent: http.Agent) => Promise<HttpResponse>,
): Client {
  const successesMs: number[] = [];
  let pendingCount = 0;
  const timer = setInterval(async () => {
    if (pendingCount > 0 && kind.connections === 'kept-alive') return;
    pendingCount += 1;
    const isServed = await send(agent).then(
      ({ code }) => code < 300,
      () => false,
    );
    if (isServed) successesMs.push(Date.now());
    pendingCount -= 1;
  }, periodMs);
  const stop = () => {
    clearInterval(timer);
    agent.destroy();
  };
  return { ...kind, periodMs, timeoutMs, successesMs, stop };
}
