import { type ClusterStatus, type ComponentStatus, LoadAwareDeadline } from '@kubelab/supervisor/control';
import type { RunningCluster } from '@kubelab/supervisor/processes';
import { styled, type Terminal, UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { quorumLossRemedy } from '../../features/backup/quorum-loss.js';
import { withOverloadNotice } from '../../features/lifecycle/overload-notice.js';

/**
 * `up` fails if no further component becomes ready within this time. The deadline is extended while the
 * machine is overloaded.
 */
const progressDeadlineMs = 120_000;
/** Delay before the next poll if nothing has changed, or if the supervisor does not respond yet. */
const pollMs = 100;
/** A component that has exited this many times in a row cannot start, so `up` stops waiting. */
const exitsMax = 3;
/** How long to wait for optional components after all others are ready. */
const optionalGraceMs = 20_000;

const isFullyReady = ({ ready, change }: ComponentStatus) => ready && change?.phase !== 'joining';
const isCrashLooping = ({ ready, restarts }: ComponentStatus) => !ready && restarts >= exitsMax;

/**
 * Returns whether `kubelab up` may succeed although this component is not ready. The user needs a running
 * cluster to remove a failing custom component, or to replace an etcd member whose disk is damaged.
 */
function isOptional(component: ComponentStatus, components: readonly ComponentStatus[]): boolean {
  // `change` is set while a component is being added or removed. `program` is set for a custom component.
  if (component.change !== undefined || component.program !== undefined) return true;
  if (component.kind !== 'etcd-raft') return false;
  const members = components.filter(({ kind }) => kind === 'etcd-raft');
  return members.filter(isCrashLooping).length < members.length / 2;
}

interface StartingCluster {
  readonly logsDirectory: string;
  readonly listActiveFaults: () => Promise<readonly string[]>;
}

/**
 * Waits for the cluster during `kubelab up`, printing each component as it becomes ready. Throws UsageError
 * if a required component cannot start.
 */
export const waitUntilReady: typeof watchStartup = (world, terminal, ...rest) =>
  withOverloadNotice({ world, terminal }, watchStartup(world, terminal, ...rest));

async function watchStartup(
  world: Pick<World, 'clock' | 'disk' | 'timers'>,
  terminal: Terminal,
  pollProgress: RunningCluster['progress'],
  startedAtMs: number,
  { logsDirectory, listActiveFaults }: StartingCluster,
): Promise<void> {
  const printedNames = new Set<string>();
  const readElapsedMs = () => world.clock.monotonicMs() - startedAtMs;
  const deadline = new LoadAwareDeadline(world, progressDeadlineMs);
  let readyCount = 0;
  let lastBlockedAtMs = 0;
  let lastReadyAtMs = Number.POSITIVE_INFINITY;
  for (;;) {
    const status = await pollProgress(readyCount);
    const components = status?.components ?? [];
    const previousReadyCount = readyCount;
    readyCount = components.filter((component) => component.ready).length;
    for (const component of components.filter(({ name, ready }) => ready && !printedNames.has(name))) {
      printedNames.add(component.name);
      deadline.renew();
      lastReadyAtMs = readElapsedMs();
      const seconds = (readElapsedMs() / 1000).toFixed(1).padStart(5);
      const role = component.role === '' ? '' : styled(terminal, 'dim', ` (${component.role})`);
      terminal.progress(`${seconds} s  ${styled(terminal, 'green', 'ready')}  ${component.name}${role}`);
    }
    if (status?.ready === true) return;
    const remedy = quorumLossRemedy(components);
    if (remedy !== undefined) throw new UsageError(remedy);
    const unreadyComponents = components.filter((component) => !isFullyReady(component));
    const blockingComponents = unreadyComponents.filter((component) => !isOptional(component, components));
    const crashingComponent = blockingComponents.find(isCrashLooping);
    if (crashingComponent !== undefined)
      throw new UsageError(`${crashingComponent.name} cannot start: ${lastErrorOf(crashingComponent)}`);
    if (blockingComponents.length > 0 || unreadyComponents.length === 0) lastBlockedAtMs = readElapsedMs();
    else if (unreadyComponents.every(isCrashLooping) || readElapsedMs() - lastBlockedAtMs > optionalGraceMs) {
      for (const component of unreadyComponents) terminal.progress(formatUnreadyWarning(component));
      return;
    }
    // A fault injected in the previous run may keep components down. Healing it needs a running cluster, so
    // `up` succeeds with a warning.
    const isStuck = unreadyComponents.length > 0 && readElapsedMs() - lastReadyAtMs > optionalGraceMs;
    const faults = isStuck ? await listActiveFaults() : [];
    if (faults.length > 0) return terminal.progress(faultWarning(unreadyComponents, faults));
    if (await deadline.hasPassed()) throw notReadyError(status, readElapsedMs(), logsDirectory);
    if (status === undefined || readyCount === previousReadyCount) await world.timers.sleep(pollMs);
  }
}

const lastErrorOf = ({ lastError }: ComponentStatus) => lastError ?? 'it printed no error';

function formatUnreadyWarning(component: ComponentStatus): string {
  const { name, kind, change } = component;
  if (change !== undefined)
    return `warning: ${name} is still ${change.phase}; 'kubelab status' shows its progress`;
  // A running member may be repairing itself, or have entries that no other member has.
  if (kind === 'etcd-raft' && !isCrashLooping(component))
    return `warning: the cluster is running without ${name}, which is not ready. 'kubelab status' shows the reason and the remedy`;
  const remedy =
    kind === 'etcd-raft'
      ? `Run 'kubelab replace ${name}' to wipe its data and rejoin it`
      : `Run 'kubelab remove ${name}' to remove it`;
  const reason = isCrashLooping(component) ? ` (${lastErrorOf(component)})` : '';
  return `warning: the cluster is running without ${name}, which is not ready${reason}. ${remedy}`;
}

function faultWarning(unreadyComponents: readonly ComponentStatus[], faults: readonly string[]): string {
  const names = unreadyComponents.map(({ name }) => name).join(', ');
  return `warning: the cluster is running without ${names}, and has active faults (${faults.join('; ')}). Run 'kubelab chaos heal' to heal them`;
}

function notReadyError(
  status: ClusterStatus | undefined,
  elapsedMs: number,
  logsDirectory: string,
): UsageError {
  const unreadyComponents = status?.components.filter((component) => !component.ready) ?? [];
  const names = unreadyComponents.map((component) => `${component.name} (${component.state})`).join(', ');
  const logPath = `${logsDirectory}/${unreadyComponents[0]?.name ?? 'supervisor'}.log`;
  return new UsageError(
    `not ready after ${Math.round(elapsedMs / 1000)} s; still waiting for: ${names || 'the supervisor'}. Look for the reason at the end of ${logPath}, and check this machine with 'kubelab doctor'`,
  );
}
