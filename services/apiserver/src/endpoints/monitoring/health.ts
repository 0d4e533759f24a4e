import { Metrics } from '@kubelab/telemetry';
import type { ApiCall, ApiReply } from '../../request/contract.js';
import { textReply } from '../negotiate.js';

/** A check behind /livez, /readyz and /healthz. */
interface HealthCheck {
  readonly name: string;
  /** Returns whether the check passes. */
  readonly passes: () => boolean;
}

export interface HealthChecks {
  readonly liveness: readonly HealthCheck[];
  readonly readiness: readonly HealthCheck[];
  /** The results so far, for /metrics/slis (KEP-3466). */
  readonly results: Metrics;
  /** Runs a check for an endpoint such as `livez`, and records the result. */
  run(check: HealthCheck, endpoint: string): boolean;
}

const alwaysPassing = (name: string): HealthCheck => ({ name, passes: () => true });

/**
 * `readinessProbes` are the checks of /readyz besides `ping`. As in Kubernetes, `etcd` also counts for
 * /livez.
 */
export function createHealthChecks(readinessProbes: Readonly<Record<string, () => boolean>>): HealthChecks {
  const readinessChecks = Object.entries(readinessProbes).map(([name, passes]) => ({ name, passes }));
  const results = new Metrics();
  const labels = ['name', 'type'];
  const lastResultGauge = results.gauge(
    'kubernetes_healthcheck',
    '1 if the last run of a check passed.',
    labels,
  );
  const runCounter = results.counter('kubernetes_healthchecks_total', 'Runs of checks.', [
    ...labels,
    'status',
  ]);
  return {
    liveness: [
      alwaysPassing('ping'),
      alwaysPassing('log'),
      ...readinessChecks.filter(({ name }) => name === 'etcd'),
    ],
    readiness: [alwaysPassing('ping'), ...readinessChecks],
    results,
    run: ({ name, passes }, type) => {
      const passed = passes();
      lastResultGauge.set({ name, type }, Number(passed));
      runCounter.add({ name, type, status: passed ? 'success' : 'error' });
      return passed;
    },
  };
}

/**
 * Serves `/livez`, `/livez?verbose&exclude=etcd`, `/livez/poststarthook/bootstrap` and `/metrics/slis`.
 * Returns undefined for other paths.
 */
export function serveHealth(checks: HealthChecks, call: ApiCall, path: string): ApiReply | undefined {
  if (path === '/metrics/slis')
    return textReply(200, checks.results.text(), {
      'content-type': 'text/plain; version=0.0.4; charset=utf-8',
    });
  const [endpoint = '', ...checkPath] = path.split('/').filter((part) => part !== '');
  if (!['healthz', 'livez', 'readyz'].includes(endpoint)) return undefined;
  const endpointChecks = endpoint === 'readyz' ? checks.readiness : checks.liveness;
  if (checkPath.length > 0)
    return singleCheckReply(endpointChecks.find((check) => check.name === checkPath.join('/')));
  const excludedNames = call.query.exclude ?? [];
  const failedChecks: HealthCheck[] = [];
  const lines = endpointChecks.map((check) => {
    if (excludedNames.includes(check.name)) return `[+]${check.name} excluded: ok`;
    if (checks.run(check, endpoint)) return `[+]${check.name} ok`;
    failedChecks.push(check);
    return `[-]${check.name} failed: reason withheld`;
  });
  const unknownNames = excludedNames.filter((name) => endpointChecks.every((check) => check.name !== name));
  if (unknownNames.length > 0) {
    const names = unknownNames.map((name) => JSON.stringify(name)).join(', ');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  const report = `${lines.join('\n')}\n${endpoint} check`;
  if (failedChecks.length > 0) return textReply(500, `${report} failed\n`);
  return textReply(200, call.query.verbose === undefined ? 'ok' : `${report} passed\n`);
}

function singleCheckReply(check: HealthCheck | undefined): ApiReply {
  if (check === undefined) return textReply(404, '404 page not found\n');
  if (check.passes()) return textReply(200, 'ok');
  return textReply(500, `internal server error: ${check.name} does not hold\n`);
}
