import './endpoints.css';
import type { EndpointSlice, Service } from '@kubelab/api';
import { lastHop } from '@kubelab/telemetry/connections';
import { connections } from '../../live/connections.js';
import { useObjects } from '../cluster-feeds.js';
import { podLink } from '../links.js';
import { describeService, endpointRows } from '../model/endpoints.js';

const rowsMax = 200;
const badgeStyleByState = { ready: 'good', 'not ready': 'bad', 'no port': 'bad', terminating: 'warn' };

/** The endpoints of a Service, with their state and their share of the latest connections. */
export function EndpointsTab({ namespace, name }: { readonly namespace: string; readonly name: string }) {
  const namespacePath = `namespaces/${encodeURIComponent(namespace)}`;
  const services = useObjects(
    { path: `/api/v1/${namespacePath}/services`, fieldSelector: `metadata.name=${name}` },
    (service: Service) => ({
      key: name,
      facts: describeService(service),
      isAlias: service.spec?.type === 'ExternalName',
    }),
  );
  const slices = useObjects(
    {
      path: `/apis/discovery.k8s.io/v1/${namespacePath}/endpointslices`,
      labelSelector: `kubernetes.io/service-name=${name}`,
    },
    (slice: EndpointSlice) => ({ key: slice.metadata.name, rows: endpointRows(slice) }),
  );
  const [service] = services.items;
  const error = services.error || slices.error;
  if (error !== '') return <p role="alert">The endpoints could not be loaded: {error}</p>;
  if (services.isLoading || slices.isLoading) return <p aria-busy="true" />;
  if (service === undefined) return <p class="muted">There is no such Service.</p>;
  const rows = slices.items.flatMap((slice) => slice.rows);
  const [readyRows, notReadyRows] = [
    rows.filter(({ state }) => state === 'ready'),
    rows.filter(({ state }) => state !== 'ready'),
  ];
  // For each recent connection to this Service, the list names the endpoint that accepted the connection.
  const connectedEndpoints = connections.value
    .filter((connection) => connection.service === `${namespace}/${name}`)
    .map((connection) => lastHop(connection).attempts.find(({ result }) => result === 'connected')?.name);
  return (
    <div class="endpoints">
      <p>{service.facts.join(' ')}</p>
      {readyRows.length > 0 || service.isAlias ? null : (
        <p class="endpoints-none">
          No endpoint is ready, so connections are refused. For the cause:{' '}
          <code>
            kubelab why service/{name} -n {namespace}
          </code>
        </p>
      )}
      <ul aria-label="Endpoints">
        {[...notReadyRows, ...readyRows]
          .slice(0, rowsMax)
          .map(({ address, name: endpointName = address, isPod, node, state }) => (
            <li key={`${endpointName} ${address}`}>
              {isPod ? (
                <a href={podLink(namespace, endpointName)}>{endpointName}</a>
              ) : (
                <span>{endpointName}</span>
              )}
              <span class={`badge badge-${badgeStyleByState[state]}`}>{state}</span>
              <span class="muted">
                {address}
                {node === undefined ? '' : ` on ${node}`}
              </span>
              {connectedEndpoints.length === 0 ? null : (
                <span class="muted number">
                  got {connectedEndpoints.filter((candidate) => candidate === endpointName).length} of{' '}
                  {connectedEndpoints.length} recent connections
                </span>
              )}
            </li>
          ))}
      </ul>
      {rows.length > rowsMax ? <p class="muted">and {rows.length - rowsMax} more</p> : null}
    </div>
  );
}
