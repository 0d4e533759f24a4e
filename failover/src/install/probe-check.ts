/**
 * Tries a failover test's built-in traffic generator (the probe) before the first fault, so that a wrong
 * address is a setup error.
 */
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { Operation } from '../client/log.js';
import { RunningClient } from '../client/running-client.js';
import type { FailoverTest } from '../contract.js';
import { chooseClientNode } from '../run/application.js';
import { pollUntilClear, type Session } from '../session.js';
import { containersOf, isWorkload, podTemplateOf } from './objects.js';

/** Matches errors that indicate a wrong path or protocol, rather than a server that is still starting. */
const wrongRequestPattern = /^(status [1-4]|HPE_|EPROTO|ERR_SSL)/;
/**
 * How long requests may fail before the check gives up. The wait is longest without readiness probes, because
 * such a pod is Ready before its server has started.
 */
const waitMs = { wrongRequest: 5_000, withReadinessProbes: 20_000, otherwise: 60_000 };

/** Does nothing unless the test runs with `--strict`. Rejects with UsageError if no request succeeds. */
export async function checkProbe(session: Session): Promise<void> {
  const { test } = session;
  if (!test.isStrict || test.client?.probe === undefined) return;
  const { url } = test.client.probe;
  // No fault is injected yet, so no node has to be avoided.
  const client = new RunningClient(session, test.client, await chooseClientNode(session, () => false));
  try {
    await client.start();
    const findObstacle = async (): Promise<string | undefined> =>
      probeObstacle(test, url, client.log.operations);
    const obstacle = await pollUntilClear(session, findObstacle, test.setupTimeoutMs);
    if (obstacle !== undefined) throw new UsageError(obstacle);
  } finally {
    await client.remove();
  }
}

/**
 * Returns why the probe does not work yet, or undefined after a successful request. Throws UsageError once
 * the requests have failed for too long.
 */
export function probeObstacle(
  test: FailoverTest,
  url: string,
  operations: readonly Operation[],
): string | undefined {
  const [firstRequest] = operations;
  const lastRequest = operations.at(-1);
  if (firstRequest === undefined || lastRequest === undefined) return 'the probe has reported nothing';
  if (operations.some(({ outcome }) => outcome === 'ok')) return undefined;
  const obstacle = `every request to ${url} fails: ${lastRequest.message}`;
  if (lastRequest.timeMs - firstRequest.timeMs < waitMsForError(test, lastRequest.message)) return obstacle;
  throw new UsageError(`${obstacle}. ${adviceFor(test, new URL(url), lastRequest.message)}`);
}

function waitMsForError({ objects, setupTimeoutMs }: FailoverTest, error: string): number {
  if (setupTimeoutMs !== undefined) return setupTimeoutMs;
  if (wrongRequestPattern.test(error)) return waitMs.wrongRequest;
  const hasProbes = objects
    .filter(isWorkload)
    .every((object) => containersOf(podTemplateOf(object)).some(({ readinessProbe }) => readinessProbe));
  return hasProbes ? waitMs.withReadinessProbes : waitMs.otherwise;
}

function adviceFor({ isDerived, objects, workload, client }: FailoverTest, url: URL, error: string): string {
  // `isDerived` means that `--app` generated the test, so the user has no file to edit.
  const fieldAdvice = (name: string): string =>
    isDerived ? `save the plan with --plan FILE, and set ${name}` : `set ${name}`;
  const addressAdvice = (entry: string): string =>
    isDerived ? `with --entry ${entry}` : 'in client.http or client.tcp';
  const service = client?.service ?? url.host;
  if (/^status 40[13]/.test(error))
    return `Choose a public path ${addressAdvice(`${service}/PATH`)}, or ${fieldAdvice('client.headers')}`;
  if (/^status [1-4]/.test(error)) {
    const [readinessPath] = objects
      .filter(({ metadata }) => metadata.name === workload?.name)
      .flatMap((object) => containersOf(podTemplateOf(object)))
      .flatMap((container) => valueAt(container, 'readinessProbe', 'httpGet', 'path') ?? []);
    const fallback = readinessPath === undefined ? '' : `. The readiness path ${readinessPath} tests less`;
    return `Choose a path that does real work ${addressAdvice(`${service}/PATH`)}${fallback}`;
  }
  if (wrongRequestPattern.test(error))
    return `Choose the protocol of this port ${addressAdvice(`tcp://${service} (or http://, https://)`)}`;
  if (error.includes('response')) return `To change the expected response, ${fieldAdvice('client.response')}`;
  const timeoutField = error === 'timeout' ? 'client.timeout' : 'setupTimeout';
  return `Check the Service's targetPort and the NetworkPolicies, or choose another address ${addressAdvice('[tcp://]SERVICE:PORT[/PATH]')}. If the application is slow, ${fieldAdvice(timeoutField)}`;
}
