import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './cluster.js';
import type { Kubectl } from './kubectl.js';
import { until } from './run.js';

/** The example that many tests apply: three pods behind a Service. */
export const echoManifest = join(root, 'examples/echo.yaml');
export const echoUrl = 'http://127.0.0.1:30080/';

/** Writes a copy of the example without its NodePort, which another cluster on this machine may use. */
export function writeClusterIpEcho(directory: string): string {
  const text = readFileSync(echoManifest, 'utf8');
  const path = join(directory, 'echo.yaml');
  writeFileSync(path, text.replace('type: NodePort', 'type: ClusterIP').replace(/, nodePort: \d+/, ''));
  return path;
}

/** Long enough for a busy machine. The benchmarks in testing/bench/ measure real outages. */
export const waitTimeoutMs = 60_000;

/** Returns the app's pods that are ready and not being deleted. */
export async function listReadyPods(
  kubectl: Kubectl,
  app = 'echo',
): Promise<{ name: string; node: string; ip: string; uid: string }[]> {
  const list = await kubectl.json('get', 'pods', '-l', `app=${app}`);
  return list
    .items()
    .filter(
      (pod) =>
        pod.at('metadata.deletionTimestamp') === undefined &&
        pod.at('status.containerStatuses.0.ready') === true,
    )
    .map((pod) => ({
      name: String(pod.at('metadata.name')),
      node: String(pod.at('spec.nodeName')),
      ip: String(pod.at('status.podIP')),
      uid: String(pod.at('metadata.uid')),
    }));
}

export async function untilPodsReady(kubectl: Kubectl, count: number) {
  return until(
    `${count} pods are ready`,
    async () => {
      const pods = await listReadyPods(kubectl);
      return pods.length === count && pods;
    },
    { timeoutMs: waitTimeoutMs },
  );
}
