const pollMs = 400;
const slowAfterMs = 8_000;
/** Docker waits up to a minute before it restarts a container that keeps crashing. */
const readyTimeoutMs = 75_000;

/**
 * Restarts the instances whose process is older than their build, one at a time. Throws if an instance that
 * was ready does not become ready again, so that the other instances keep running. Stopped and paused
 * instances are left alone. `cluster.builtAtMs(kind)` is undefined if the kind runs the image's build.
 * `cluster.unproven` stores the name of the instance that is awaited, so that the next run begins with it.
 */
export async function restartOutdated(cluster) {
  const isCurrent = ({ kind, startTime }) => Date.parse(startTime) >= cluster.builtAtMs(kind);
  const unprovenName = cluster.unproven.read();
  const isUnproven = ({ name }) => name === unprovenName;
  const instances = cluster
    .listComponents()
    .filter(({ kind, program }) => cluster.builtAtMs(kind) !== undefined && program === undefined)
    .filter((instance) => isUnproven(instance) || !isCurrent(instance))
    .sort((a, b) => isUnproven(b) - isUnproven(a) || restartOrder(a) - restartOrder(b));
  if (instances.length === 0) cluster.print('All components are up to date.');
  for (const instance of instances) {
    const { name, state, ready, startTime } = instance;
    if (isUnproven(instance)) {
      cluster.print(`Waiting for ${name} ...`);
    } else if (startTime === undefined) {
      cluster.print(`${name} is ${state}; it runs the new code after its next start.`);
      continue;
    }
    // An instance that was not ready may depend on another one, as etcd members do.
    const mustBeReady = ready || isUnproven(instance);
    if (mustBeReady) cluster.unproven.write(name);
    if (startTime !== undefined && !isCurrent(instance)) cluster.restart(name);
    await waitFor(cluster, name, (status) => isCurrent(status) && (status.ready || !mustBeReady));
    cluster.unproven.write('');
    cluster.print(`${name} runs the new code.`);
  }
}

/** Broken instances come first. Leaders come last, so that each role moves only once. */
function restartOrder({ ready, role }) {
  if (!ready) return 0;
  return role === 'leader' || role === 'active' ? 2 : 1;
}

async function waitFor(cluster, name, isDone) {
  const startedAtMs = cluster.nowMs();
  let isSlow = false;
  while (cluster.nowMs() - startedAtMs < readyTimeoutMs) {
    await cluster.sleep(isSlow ? 5 * pollMs : pollMs);
    if (cluster.listComponents().some((status) => status.name === name && isDone(status))) return;
    if (isSlow || cluster.nowMs() - startedAtMs < slowAfterMs) continue;
    isSlow = true;
    cluster.print(
      `${name} is not ready yet; 'docker compose logs ${name}' shows its errors. Ctrl+C stops waiting.`,
    );
  }
  throw new Error(
    `${name} does not become ready, so no further instance was restarted. Fix or undo your change, and reload.\n` +
      "To start all instances with this code anyway, run 'docker compose restart'.",
  );
}
