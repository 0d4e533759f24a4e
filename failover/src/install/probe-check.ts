/**
 * Tries a failover test's built-in traffic generator (the probe) before the first fault, so that a wrong
 * address is a setup error.
 */
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { Operation } from '../client/log.js';
import { RunningClient } from '../client/running-client.js';
import type { FailoverTest } from '../contract.js';
import { probeProtocols } from '../file/format.js';
import { chooseClientNode } from '../run/application.js';
import { pollUntilClear, type Session } from '../session.js';
import { containersOf, isWorkload, podTemplateOf } from './objects.js';

/** Matches errors that indicate a wrong path or protocol, rather than a server that is still starting. */
const wrongRequestPattern = /^(status [1-4]|HPE_|EPROTO|ERR_SSL|too many redirects)/;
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
  // With several entry points, the probe appends the URL that failed.
  const [, error = lastRequest.message, failedUrl = url] =
    /^(.*) at (\w+:\/\/\S+)$/.exec(lastRequest.message) ?? [];
  const obstacle = `every request to ${failedUrl} fails: ${error}`;
  if (lastRequest.timeMs - firstRequest.timeMs < waitMsForError(test, error)) return obstacle;
  throw new UsageError(`${obstacle}. ${adviceFor(test, failedUrl, error)}`);
}

function waitMsForError({ objects, setupTimeoutMs }: FailoverTest, error: string): number {
  if (setupTimeoutMs !== undefined) return setupTimeoutMs;
  if (wrongRequestPattern.test(error)) return waitMs.wrongRequest;
  const hasProbes = objects
    .filter(isWorkload)
    .every((object) => containersOf(podTemplateOf(object)).some(({ readinessProbe }) => readinessProbe));
  return hasProbes ? waitMs.withReadinessProbes : waitMs.otherwise;
}

function adviceFor(
  { isDerived, objects, workload, client }: FailoverTest,
  url: string,
  error: string,
): string {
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
  if (/^(status 40[13]|too many redirects)/.test(error))
    return `Choose a public path ${addressAdvice(`${service}/PATH`)}, or ${fieldAdvice('client.headers')}`;
  if (/^status [1-4]/.test(error)) {
    const [readinessPath] = objects
      .filter(({ metadata }) => isFirst && metadata.name === workload?.name)
      .flatMap((object) => containersOf(podTemplateOf(object)))
      .flatMap((container) => valueAt(container, 'readinessProbe', 'httpGet', 'path') ?? []);
    const fallback = readinessPath === undefined ? '' : `. The readiness path ${readinessPath} tests less`;
    return `Choose a path that does real work ${addressAdvice(`${service}/PATH`)}${fallback}`;
  }
  const isWrongReply = error.includes('response') && probeProtocols.some((name) => url.startsWith(name));
  if (wrongRequestPattern.test(error) || isWrongReply)
    return `Choose the protocol of this port ${protocolAdvice}`;
  if (error.includes('response')) return `To change the expected response, ${fieldAdvice('client.response')}`;
  const timeoutField = error === 'timeout' ? 'client.timeout' : 'setupTimeout';
  // A server may also close or ignore a connection in another protocol.
  const choice = /^(ECONNRESET|EPIPE|timeout)/.test(error)
    ? `port or protocol ${protocolAdvice}`
    : `address ${addressAdvice('[PROTOCOL://]SERVICE:PORT[/PATH]')}`;
  return `Choose another ${choice}, or check the Service's targetPort and the NetworkPolicies. If the application is slow, ${fieldAdvice(timeoutField)}`;
}
