const pollMs = 400;
const readyTimeoutMs = 60_000;
const crashesMax = 2;

/**
 * Restarts the instances whose process is older than their build, one at a time. Throws if an instance that
 * was ready does not become ready again, so that the other instances keep running. Stopped and paused
 * instances are left alone. `cluster.builtAtMs(kind)` is undefined if the kind runs the image's build.
 */
export async function restartOutdated(cluster) {
  const isCurrent = ({ kind, startTime }) => Date.parse(startTime) >= cluster.builtAtMs(kind);
  const outdated = cluster
    .listComponents()
    .filter(
      (instance) =>
        cluster.builtAtMs(instance.kind) !== undefined && !instance.program && !isCurrent(instance),
    )
    .sort((a, b) => restartOrder(a) - restartOrder(b));
  if (outdated.length === 0) cluster.print('All components are up to date.');
  for (const instance of outdated) {
    if (instance.startTime === undefined) {
      cluster.print(`${instance.name} is ${instance.state}; it runs the new code after its next start.`);
      continue;
    }
    cluster.restart(instance.name);
    // An instance that was not ready may depend on another one, as etcd members do.
    await waitFor(cluster, instance, (status) => isCurrent(status) && (status.ready || !instance.ready));
    cluster.print(`${instance.name} runs the new code.`);
  }
}

/** Broken instances come first. Leaders come last, so that each role moves only once. */
function restartOrder({ ready, role }) {
  if (!ready) return 0;
  return role === 'leader' || role === 'active' ? 2 : 1;
}

async function waitFor(cluster, { name, restarts }, isDone) {
  const deadlineMs = cluster.nowMs() + readyTimeoutMs;
  while (cluster.nowMs() < deadlineMs) {
    await cluster.sleep(pollMs);
    const status = cluster.listComponents().find((instance) => instance.name === name);
    if (status === undefined || status.restarts > restarts + crashesMax) break;
    if (isDone(status)) return;
  }
  throw new Error(
    `${name} does not become ready with the new code, so no further component was restarted.\n` +
      `'docker compose logs ${name}' shows why. Fix or undo your change, and reload again.`,
  );
}
