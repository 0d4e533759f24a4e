// How controllers handle aggregated APIs and discovery failures. Each scenario runs on Kubernetes and on
// kubelab, and the results are compared. ../api/script.ts describes the step notation. $NS is the namespace
// of the scenario. `quiet` omits the body of a successful response. `condition` waits for a status condition,
// and `gone` for a deletion.

import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeObject } from '@kubelab/api';
import { type Handler, sendResponse, serveHttps } from '@kubelab/e2e/https-server';
import type { Scenario } from '../../contract.js';
import { runScript, scriptedScenario } from '../api/script.js';
import { createCa } from '../authority.js';

const apiServicesPath = '/apis/apiregistration.k8s.io/v1/apiservices';
const createApiService = (
  port: number,
) => `create {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.$NS.io},
          spec: {group: $NS.io, version: v1, groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service:
          {namespace: $NS, name: server, port: ${port}}}}`;
const createSecretOwnedBy = (name: string, owner: string) =>
  `POST v1/secrets quiet {metadata: {name: ${name}, ownerReferences: [{${owner}, name: absent, uid: ${name}}]}}`;

/**
 * A minimal aggregated API server for the kind Widget, without deletecollection. Its watches send no events.
 */
function createWidgetHandler(apiVersion: string, widgets: Set<KubeObject>): Handler {
  const resources = [
    {
      name: 'widgets',
      kind: 'Widget',
      namespaced: true,
      verbs: ['get', 'list', 'watch', 'create', 'delete'],
    },
  ];
  return (_body, response, { url = '', method }) => {
    const [path = '', query = ''] = url.split('?');
    const sendStatus = (code: number, reason: string) =>
      sendResponse(response, { apiVersion: 'v1', kind: 'Status', status: 'Failure', code, reason }, code);
    if (path === `/apis/${apiVersion}`)
      return sendResponse(response, {
        apiVersion: 'v1',
        kind: 'APIResourceList',
        groupVersion: apiVersion,
        resources,
      });
    const [widgetPathMatch, namespace, name] =
      /(?:namespaces\/([^/]+)\/)?widgets(?:\/(.+))?$/.exec(path) ?? [];
    if (!widgetPathMatch || query.includes('sendInitialEvents')) return sendStatus(404, 'NotFound');
    if (query.includes('watch='))
      return response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders();
    const items = [...widgets].filter(
      ({ metadata }) => namespace === undefined || metadata.namespace === namespace,
    );
    if (name === undefined && method !== 'GET') return sendStatus(405, 'MethodNotAllowed');
    if (name === undefined)
      return sendResponse(response, {
        apiVersion,
        kind: 'WidgetList',
        metadata: { resourceVersion: '1' },
        items,
      });
    const widget = items.find(({ metadata }) => metadata.name === name);
    if (widget === undefined) return sendStatus(404, 'NotFound');
    if (method === 'DELETE') widgets.delete(widget);
    sendResponse(response, widget);
  };
}

export const discoveryScenarios: readonly Scenario[] = [
  {
    exclusive: true,
    ...scriptedScenario(
      'discovery-failure',
      `
    ${createApiService(443)}
    condition apiservices/v1.$NS.io ServiceNotFound
    POST /api/v1/namespaces quiet {metadata: {name: $NS-a}}
    POST /api/v1/namespaces/$NS-a/secrets quiet {metadata: {name: a}}
    settle
    DELETE /api/v1/namespaces/$NS-a quiet
    condition namespaces/$NS-a DiscoveryFailed
    GET /api/v1/namespaces/$NS-a
    GET /api/v1/namespaces/$NS-a/secrets/a
    ${createSecretOwnedBy('unknown', 'apiVersion: $NS.io/v1, kind: Widget')}
    ${createSecretOwnedBy('old-version', 'apiVersion: apps/v1beta1, kind: Deployment')}
    ${createSecretOwnedBy('small-letters', 'apiVersion: apps/v1, kind: deployment')}
    ${createSecretOwnedBy('known', 'apiVersion: v1, kind: Secret')}
    gone secrets/known
    settle
    kubectl get secrets -o name
    DELETE ${apiServicesPath}/v1.$NS.io quiet
    gone namespaces/$NS-a`,
    ),
  },
  {
    name: 'discovery-aggregated-kinds',
    exclusive: true,
    slow: true,
    async run(session) {
      const { namespace } = session;
      const apiVersion = `${namespace}.io/v1`;
      const makeWidget = (name: string, extraMetadata: object): KubeObject => ({
        apiVersion,
        kind: 'Widget',
        metadata: { name, namespace, uid: name, resourceVersion: '1', ...extraMetadata },
      });
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'absent', uid: 'absent' }];
      const widgets = new Set([
        makeWidget('kept', {}),
        makeWidget('content', { namespace: `${namespace}-a` }),
        makeWidget('garbage', { namespace: 'default', ownerReferences }),
      ]);
      const { port } = await serveHttps(await createCa('server'), createWidgetHandler(apiVersion, widgets));
      await runScript(
        session,
        `
        ${createSecretOwnedBy('early', 'apiVersion: $NS.io/v1, kind: Widget')}
        POST v1/services quiet {metadata: {name: server}, spec: {type: ExternalName, externalName: 127.0.0.1}}
        POST /api/v1/namespaces quiet {metadata: {name: $NS-a}}
        ${createApiService(port)}
        condition apiservices/v1.$NS.io Passed
        gone secrets/early`,
      );
      // Wait for Kubernetes' quota controller, which discovers new kinds every 30 s.
      await sleep(35_000);
      await runScript(
        session,
        `
        POST v1/resourcequotas quiet {metadata: {name: a}, spec: {hard: {count/widgets.$NS.io: 5}}}
        DELETE /api/v1/namespaces/$NS-a quiet
        gone namespaces/$NS-a
        settle
        GET v1/resourcequotas/a
        DELETE ${apiServicesPath}/v1.$NS.io quiet`,
      );
      session.record('widgets', [...widgets]);
    },
  },
];
