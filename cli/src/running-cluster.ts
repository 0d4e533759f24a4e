import type { World } from '@kubelab/world';
import { isRunning, type KnownCluster } from './cluster-pki.js';
import { UsageError } from './output.js';
import { connectFailure } from './supervisor/connect-failure.js';
import { NoSupervisor } from './supervisor/control.js';
import { containersAreDown } from './supervisor/docker-advice.js';
import { components } from './topology.js';

/** Reports whether the supervisor or any component listens. */
export async function isListening(world: World, known: KnownCluster): Promise<boolean> {
  if (await isRunning(world, known)) return true;
  const { cluster, tls } = known;
  const failures = await Promise.all(
    components(cluster).map(({ listen }) => connectFailure(world, listen, tls)),
  );
  return failures.includes(undefined);
}

/** Throws UsageError if neither the supervisor nor any component listens. */
export async function requireRunning(world: World, known: KnownCluster): Promise<void> {
  if (await isListening(world, known)) return;
  const { cluster } = known;
  throw cluster.containers === true ? new UsageError(containersAreDown) : new NoSupervisor(cluster);
}
