import { addressText, type ClusterOptions, components } from '@kubelab/supervisor/cluster';
import {
  connectMembers,
  type MembershipClient,
  withoutEtcdBootstrap,
  withPhase,
} from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import type { Instance } from '@kubelab/topology';
import { WireError } from '@kubelab/wire';
import { updateClusterFile } from '../../features/by-hand/data-directory.js';
import { isAdded, requireInstance, withInstance } from '../../features/by-hand/layout.js';
import { loadAdminTls, observeMachine, requireRunningKind } from '../../features/by-hand/observe.js';
import { factsOf } from '../../features/by-hand/problems.js';
import { startCommand } from '../../features/by-hand/steps.js';
import type { CommandHost } from '../../host/command-host.js';
import { printHint } from './hint.js';

/**
 * How long a membership change is retried. etcd rejects changes while a learner is behind, and shortly after
 * a member has connected.
 */
const retryTimeoutMs = 30_000;
const retryIntervalMs = 200;

/**
 * Implements `kubelab by-hand add-learner`, which adds a non-voting etcd member. This command and `promote`
 * are safe to repeat, even after an interruption.
 */
export async function addLearner(host: CommandHost, directory: string, name: string): Promise<void> {
  const originalCluster = await requireRunningKind(host, directory, 'etcd-raft');
  const member = requireMember(originalCluster, name);
  const learner = (await observeMachine(host, originalCluster)).components.find(({ isLearner }) => isLearner);
  if (learner !== undefined && learner.name !== name)
    throw new UsageError(
      `etcd accepts one learner at a time; first run 'kubelab by-hand promote ${learner.name}'`,
    );
  if (isAdded(originalCluster, name) && learner === undefined)
    throw new UsageError(`${name} is already a member`);
  const withJoiningMember = (cluster: ClusterOptions) =>
    withoutEtcdBootstrap(withPhase(withInstance(cluster, member), name, 'joining'));
  const newMemberSpecs = components(withJoiningMember(originalCluster)).filter((spec) => spec.name === name);
  await changeMembers(host, originalCluster, async (membersApi) => {
    // A member that is not in cluster.json yet is listed by its URL instead of its name.
    const memberNames = (await membersApi.list()).map((listedMember) => listedMember.name);
    for (const spec of newMemberSpecs)
      if (!memberNames.includes(name) && !memberNames.includes(`https://${addressText(spec.listen)}`))
        await membersApi.addLearner(spec);
  });
  await updateClusterFile(host, directory, withJoiningMember);
  printHint(
    host,
    originalCluster,
    `${name} is a learner: it replicates the data but does not vote. Next: '${startCommand(name)}'`,
  );
}

/** Implements `kubelab by-hand promote`, which turns a learner into a voting member. */
export async function promote(host: CommandHost, directory: string, name: string): Promise<void> {
  const cluster = await requireRunningKind(host, directory, 'etcd-raft');
  requireMember(cluster, name);
  const facts = factsOf(await observeMachine(host, cluster), name);
  if (!facts.isAdded)
    throw new UsageError(`${name} is not a learner yet; first run 'kubelab by-hand add-learner ${name}'`);
  if (!facts.isLearner) throw new UsageError(`${name} is already a voting member`);
  if (facts.pid === undefined)
    throw new UsageError(
      `${name} is not running, so it cannot catch up; start it with '${startCommand(name)}'`,
    );
  const allMembers = await changeMembers(host, cluster, async (membersApi) => {
    for (const listedMember of await membersApi.list())
      if (listedMember.name === name && listedMember.isLearner) await membersApi.promote(listedMember.id);
    return membersApi.list();
  });
  // Clears the member's 'joining' phase in cluster.json.
  await updateClusterFile(host, directory, (latestCluster) => withPhase(latestCluster, name, undefined));
  const voterCount = allMembers.filter(({ isLearner }) => !isLearner).length;
  host.terminal.print(
    `${name} is a voting member. A write now needs ${Math.floor(voterCount / 2) + 1} of ${voterCount} members.`,
  );
}

function requireMember(cluster: ClusterOptions, name: string): Instance {
  const instance = requireInstance(cluster, name);
  if (instance.description.kind === 'etcd-raft') return instance;
  throw new UsageError(`${name} is not an etcd member, such as etcd-raft-1`, 2);
}

/** Repeats `change` until etcd accepts it. */
async function changeMembers<T>(
  host: CommandHost,
  cluster: ClusterOptions,
  change: (membersApi: MembershipClient) => Promise<T>,
): Promise<T> {
  const { clock, timers } = host.world;
  const memberSpecs = components(cluster).filter(({ kind }) => kind === 'etcd-raft');
  const deadlineAtMs = clock.monotonicMs() + retryTimeoutMs;
  for (; ; await timers.sleep(retryIntervalMs)) {
    // A new client for each attempt, because the leader may have changed.
    const membersApi = connectMembers(
      host.createWireContext('kubelab'),
      await loadAdminTls(host, cluster),
      memberSpecs,
    );
    try {
      return await change(membersApi);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      if (clock.monotonicMs() > deadlineAtMs)
        throw new UsageError(
          `etcd rejected the request: ${error.message}. Run 'kubelab by-hand check' to find the cause`,
        );
    } finally {
      await membersApi.close();
    }
  }
}
