import type { Logger, Metrics } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import type { ApiServices } from './aggregation/api-services.js';
import type { Auditor } from './audit/auditor.js';
import type { Authorizer } from './auth/authorize.js';
import type { Tokens } from './auth/tokens/index.js';
import type { CustomResources } from './crd/custom-resources.js';
import type { HealthChecks } from './endpoints/monitoring/health.js';
import type { InfoEndpoints } from './endpoints/monitoring/info-endpoints.js';
import type { ApiMetrics } from './endpoints/monitoring/metrics.js';
import type { MetricsApi } from './endpoints/monitoring/metrics-api.js';
import type { ApiFaults } from './faults/api-faults.js';
import type { FlowControl } from './flow/flow-control.js';
import type { ApiObjects } from './objects/api-objects.js';

/** The parts of the apiserver that requests use. start.ts creates them. */
export interface HandlerDependencies {
  readonly context: WireContext;
  readonly tls: TlsMaterial;
  readonly apiObjects: ApiObjects;
  readonly customResources: CustomResources;
  readonly apiServices: ApiServices;
  readonly authorizer: Authorizer;
  readonly auditor: Auditor | undefined;
  readonly tokens: Tokens;
  /** Address of this API for clients outside the cluster: `HOST:PORT`. */
  readonly externalHost: string;
  readonly health: HealthChecks;
  readonly flowControl: FlowControl;
  /** Injected API faults. */
  readonly faults: ApiFaults;
  /** The registry behind /metrics. */
  readonly metrics: Metrics;
  /** Prometheus metrics of the requests. */
  readonly requestMetrics: ApiMetrics;
  /** Serves metrics.k8s.io, for `kubectl top` and the autoscaler. */
  readonly metricsApi: MetricsApi;
  readonly log: Logger;
  /** Serves /version, /statusz and /flagz. */
  readonly infoEndpoints: InfoEndpoints;
}
