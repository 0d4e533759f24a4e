/**
 * Tries the built-in probe before the first fault, so that a wrong address is a setup error. The first check
 * also measures the application, and sets the probe's timing.
 */
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { ClientError } from '../client/errors.js';
import { countErrorKinds, lowerRateAdvice } from '../client/health.js';
import type { Operation } from '../client/log.js';
import { RunningClient } from '../client/running-client.js';
import {
  autoTimeoutMs,
  chooseTiming,
  describeTiming,
  exceedsCapacity,
  isAutomatic,
  readCalibration,
  withProbeSettings,
} from '../client/timing.js';
import type { FailoverTest } from '../contract.js';
import { probeProtocols } from '../file/format.js';
import { chooseClientNode } from '../run/application.js';
import { pollUntilClear, type Session } from '../session.js';
import { containersOf, isWorkload, podTemplateOf } from './objects.js';

/**
 * How long requests may fail before the check gives up. The wait is longest without readiness probes, because
 * such a pod is Ready before its server has started.
 */
const waitMs = { wrongRequest: 5_000, withReadinessProbes: 20_000, otherwise: 55_000 };

/** Covers each stage of the calibration, with requests that time out. */
const calibrationMsMax = 5 * autoTimeoutMs.max;

/** Rejects with UsageError if no request succeeds. */
export async function checkProbe(session: Session): Promise<void> {
  const { test, probe, host } = session;
  const { client: spec, isDerived } = test;
  if (spec?.probe === undefined || spec.timing === undefined) return;
  const {
    timing: choice,
    probe: { url },
  } = spec;
  const isFirstCheck = probe.timing === undefined;
  const calibration = {
    timeoutMs: Math.max(autoTimeoutMs.max, Number(choice.timeoutMs) || 0),
    ramps: isFirstCheck && isAutomatic(choice),
  };
  // No fault is injected yet, so no node has to be avoided.
  const client = new RunningClient(
    session,
    withProbeSettings(spec, { calibration }),
    await chooseClientNode(session, () => false),
  );
  try {
    await client.start();
    const startedAtMs = host.world.clock.monotonicMs();
    const findObstacle = async (): Promise<string | undefined> =>
      probeObstacle(test, url, client.log.operations, host.world.clock.monotonicMs() - startedAtMs) ??
      (isFirstCheck && !readCalibration(client.log) ? 'measuring the speed of the application' : undefined);
    const obstacle = await pollUntilClear(
      session,
      findObstacle,
      (test.setupTimeoutMs ?? test.timeoutMs) + calibrationMsMax,
    );
    if (obstacle !== undefined) throw new UsageError(obstacle);
  } finally {
    await client.remove();
  }
  const measurement = readCalibration(client.log);
  if (!isFirstCheck || measurement === undefined) return;
  const timing = chooseTiming(choice, measurement, spec.entries?.length);
  probe.timing = timing;
  if (isAutomatic(choice)) session.progress(`the probe's rate: ${describeTiming(timing)}`);
  if (timing.isSaturated && exceedsCapacity(timing))
    session.warn(
      `The probe's rate is more than half of what the application can serve. ${lowerRateAdvice(timing, isDerived)}.`,
    );
}

/**
 * Returns why the probe does not work yet, or undefined after a successful request. Throws UsageError once
 * the requests have failed for too long.
 */
export function probeObstacle(
  test: FailoverTest,
  url: string,
  operations: readonly Operation[],
  elapsedMs: number,
): string | undefined {
  if (operations.some(({ outcome }) => outcome === 'ok')) return undefined;
  const { error, message = '' } = operations.at(-1) ?? {};
  if (error === undefined) return 'the probe has reported nothing';
  const failedUrl = error.url ?? url;
  const obstacle = `every request to ${failedUrl} fails: ${message.replace(` at ${error.url}`, '')}`;
  if (elapsedMs < waitMsForError(test, error)) return obstacle;
  throw new UsageError(
    `${obstacle} (in total, ${countErrorKinds(operations)}). ${adviceFor(test, failedUrl, error)}`,
  );
}

/** The path or the protocol is wrong. A server that is still starting causes other errors. */
function isWrongRequest({ kind, status = 500 }: ClientError): boolean {
  return kind === 'protocol' || kind === 'redirects' || (status < 500 && status !== 408 && status !== 429);
}

function waitMsForError({ objects, setupTimeoutMs }: FailoverTest, error: ClientError): number {
  if (setupTimeoutMs !== undefined) return setupTimeoutMs;
  if (isWrongRequest(error)) return waitMs.wrongRequest;
  const hasProbes = objects
    .filter(isWorkload)
    .every((object) => containersOf(podTemplateOf(object)).some(({ readinessProbe }) => readinessProbe));
  return hasProbes ? waitMs.withReadinessProbes : waitMs.otherwise;
}

function adviceFor(
  { isDerived, objects, workload, client }: FailoverTest,
  url: string,
  error: ClientError,
): string {
  const { kind, status = 500 } = error;
  const isFirst = url === client?.probe?.url;
  // `isDerived` means that `--app` generated the test, so the user has no file to edit.
  const fieldAdvice = (name: string): string =>
    isDerived ? `save the plan with --plan FILE, and set ${name}` : `set ${name}`;
  const addressAdvice = (entry: string): string =>
    isDerived ? `with --entry ${entry}` : isFirst ? 'in client.http or client.tcp' : 'in client.also';
  const entry = client?.entries?.find((candidate) => candidate.url === url);
  const service = (entry ?? client)?.service ?? new URL(url).host;
  const schemes = ['http', 'https', ...probeProtocols].map((scheme) => `${scheme}://`).join(', ');
  const protocolAdvice = addressAdvice(`tcp://${service} (or ${schemes})`);
  if (status === 401 || status === 403 || kind === 'redirects')
    return `Choose a public path ${addressAdvice(`${service}/PATH`)}, or ${fieldAdvice('client.headers')}`;
  if (status < 500) {
    const [readinessPath] = objects
      .filter(({ metadata }) => isFirst && metadata.name === workload?.name)
      .flatMap((object) => containersOf(podTemplateOf(object)))
      .flatMap((container) => valueAt(container, 'readinessProbe', 'httpGet', 'path') ?? []);
    const fallback = readinessPath === undefined ? '' : `. The readiness path ${readinessPath} tests less`;
    return `Choose a path that does real work ${addressAdvice(`${service}/PATH`)}${fallback}`;
  }
  const isWrongReply = kind === 'response' && probeProtocols.some((name) => url.startsWith(name));
  if (kind === 'protocol' || isWrongReply) return `Choose the protocol of this port ${protocolAdvice}`;
  if (kind === 'response') return `To change the expected response, ${fieldAdvice('client.response')}`;
  // A server may also close or ignore a connection in another protocol.
  const choice =
    kind === 'closed' || kind === 'timeout'
      ? `port or protocol ${protocolAdvice}`
      : `address ${addressAdvice('[PROTOCOL://]SERVICE:PORT[/PATH]')}`;
  return `Choose another ${choice}, or check the Service's targetPort and the NetworkPolicies. If the application is slow, ${fieldAdvice('setupTimeout')}`;
}
