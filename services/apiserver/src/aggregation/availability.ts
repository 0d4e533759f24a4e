import {
  type APIService,
  type APIServiceCondition,
  type EndpointSlice,
  type Service,
  withCondition,
} from '@kubelab/api';

/** The Available condition of an APIService, with the reasons and messages of kube-aggregator. */
export interface Availability {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

/** An APIService without a Service is served by this server. */
export const availableLocally: Availability = {
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
};

export const checksPassed: Availability = { status: 'True', reason: 'Passed', message: 'all checks passed' };

/** The default port of spec.service. */
export const defaultPort = 443;

/** Returns why the Service cannot be reached, or undefined if it has a usable endpoint. */
export function checkService(
  { spec }: APIService,
  service: Service | undefined,
  slices: readonly EndpointSlice[],
): Availability | undefined {
  const { name = '', namespace = '', port = defaultPort } = spec?.service ?? {};
  const serviceLabel = `service/${name} in "${namespace}"`;
  const unavailable = (reason: string, message: string): Availability => ({
    status: 'False',
    reason,
    message,
  });
  if (service === undefined) return unavailable('ServiceNotFound', `${serviceLabel} is not present`);
  if ((service.spec?.type ?? 'ClusterIP') !== 'ClusterIP') return undefined;
  const matchingPort = (service.spec?.ports ?? []).find((servicePort) => servicePort.port === port);
  if (matchingPort === undefined)
    return unavailable('ServicePortError', `${serviceLabel} is not listening on port ${port}`);
  if (slices.length === 0)
    return unavailable('EndpointsNotFound', `cannot find endpointslices for ${serviceLabel}`);
  const portName = matchingPort.name ?? '';
  if (slices.some((slice) => hasEndpoint(slice, portName))) return undefined;
  return unavailable(
    'MissingEndpoints',
    `endpointslices for ${serviceLabel} have no addresses with port name "${portName}"`,
  );
}

function hasEndpoint({ endpoints, ports }: EndpointSlice, portName: string): boolean {
  const isReady = (endpoints ?? []).some(({ conditions }) => conditions?.ready !== false);
  return isReady && (ports ?? []).some(({ name, port }) => (name ?? '') === portName && port !== undefined);
}

/** Returns the conditions with `Available` set. */
export function withAvailability(
  { status }: APIService,
  availability: Availability,
  nowMs: number,
): APIServiceCondition[] {
  return withCondition(status?.conditions, { type: 'Available', ...availability }, nowMs);
}

export function isAvailable({ status }: APIService): boolean {
  return (status?.conditions ?? []).some(
    ({ type, status: conditionStatus }) => type === 'Available' && conditionStatus === 'True',
  );
}
