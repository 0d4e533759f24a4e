import { versionText } from '@kubelab/api/version';
import { apiMethods } from '@kubelab/client';
import { restoringRole } from '@kubelab/component/member-roles';
import type { DebugStatus } from '@kubelab/component/methods';
import { debugMethods, resetMethods } from '@kubelab/component/methods';
import type { RestoreRequest } from '@kubelab/component/supervisor-methods';
import { restoreControlMethods } from '@kubelab/component/supervisor-methods';
import { type RestorableMember, restoreMethods } from '@kubelab/etcd-raft/backup';
import { volumeMethods } from '@kubelab/kubelet/backup';
import { storeMethods } from '@kubelab/store';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import {
  type ComponentStatus,
  connectSupervisor,
  isAbsent,
  type SupervisorClient,
} from '@kubelab/supervisor/control';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { descriptionOf } from '@kubelab/topology';
import type { CommandHost } from '../../host/command-host.js';
import { ComponentCaller, runAllToCompletion } from './component-caller.js';
import type { RestoreDriver } from './run-restore.js';
import { createLocalMember } from './stopped-cluster-driver.js';
import { etcdPeerAddresses } from './target.js';
import { type MinorVersions, recordVersionOnHost } from './version.js';

const statusTimeoutMs = 120_000;
/**
 * The restore has succeeded once etcd is serving again. After that, resume() waits this long for the other
 * components, and then only warns.
 */
const readyTimeoutMs = 45_000;
const admitTimeoutMs = 15_000;
const pollMs = 20;

type StepDetails = Pick<RestoreRequest, 'text' | 'wholeNode' | 'settles'>;

interface BackupInfo {
  /** Describes the backup in the title of the incident that records the restore. */
  readonly name: string;
  readonly isFromThisRelease: boolean;
  readonly minors: MinorVersions;
}

/**
 * Restores into a cluster whose supervisor is running. Components start over inside their processes if they
 * can, which is faster than a restart. With Docker Compose, each etcd member is asked to modify its data
 * directory. Otherwise this process does that, except for the directory of a member that is standing by.
 */
export class RunningClusterDriver implements RestoreDriver {
  readonly #host: CommandHost;
  readonly #knownCluster: KnownCluster;
  readonly #caller: ComponentCaller;
  readonly #supervisor: SupervisorClient;
  readonly #restoreId: string;
  readonly #backup: BackupInfo;
  readonly #hasContainers: boolean;
  readonly #nodes: readonly string[];
  #members: readonly string[] = [];
  /** The members that keep running without a store. Set by halt(), which stops the others. */
  #standbyMembers: readonly string[] = [];
  /** The components that resume() waits for. Set by halt(). */
  #componentsToAwait: readonly string[] = [];

  constructor(host: CommandHost, knownCluster: KnownCluster, backup: BackupInfo) {
    const context = host.createWireContext('kubelab');
    this.#host = host;
    this.#knownCluster = knownCluster;
    this.#caller = new ComponentCaller(context, knownCluster);
    this.#supervisor = connectSupervisor(context, knownCluster.cluster, knownCluster.tls);
    this.#restoreId = host.world.random.id();
    this.#backup = backup;
    this.#hasContainers = knownCluster.cluster.containers === true;
    this.#nodes = instanceNames(knownCluster.cluster, 'kubelet');
  }

  async prepare(needsNodes: boolean): Promise<readonly string[]> {
    const { cluster } = this.#knownCluster;
    const remainingMembers = Object.keys(etcdPeerAddresses(cluster));
    // `own` holds per-instance settings. A member has a `phase` there while it is joining or leaving.
    await this.#admitMembers(remainingMembers.filter((name) => cluster.own?.[name]?.phase !== undefined));
    const members = await this.#fetchStatuses(instanceNames(cluster, 'etcd-raft'));
    // With Docker Compose, skips a member that is being removed and is already down.
    this.#members = members
      .filter((member) => remainingMembers.includes(member.name) || !this.#hasContainers || !isAbsent(member))
      .map(({ name }) => name);
    const requiredComponents = [
      ...(this.#hasContainers ? this.#members : []),
      ...(needsNodes ? this.#nodes : []),
    ];
    const statuses = await this.#fetchStatuses(requiredComponents);
    // `needsDocker` is advice for a component that only a Docker command can bring back.
    const dockerHints = new Set(
      statuses.flatMap(({ state, needsDocker }) => (state === 'restarting' ? [] : (needsDocker ?? []))),
    );
    if (dockerHints.size > 0) throw new UsageError(`${[...dockerHints].join('; ')}. Nothing was restored`);
    for (const [action, state] of [
      ['resume', 'paused'],
      ['start', 'stopped'],
    ] as const) {
      const names = statuses.filter((status) => status.state === state).map(({ name }) => name);
      await this.#controlComponents(action, names, { text: `${action}s ${names.join(', ')} for a restore` });
    }
    await runAllToCompletion(requiredComponents, (name) => this.#waitForStatus(name, 'answer', () => true));
    return this.#members;
  }

  getMember(name: string): RestorableMember {
    if (!this.#hasContainers && !this.#standbyMembers.includes(name))
      return createLocalMember(this.#host, this.#knownCluster.cluster, name);
    const caller = this.#caller;
    return {
      stage: async (id, snapshot) => void (await caller.upload(name, restoreMethods.stage, { id }, snapshot)),
      unstage: (id) => caller.request(name, restoreMethods.unstage, { id }),
      fence: (id) => caller.request(name, restoreMethods.fence, { id }),
      install: (id, store) => caller.request(name, restoreMethods.install, { id, ...store }),
    };
  }

  getVolumes(requestedNode: string | undefined): ReturnType<RestoreDriver['getVolumes']> {
    const caller = this.#caller;
    const node = requestedNode ?? this.#nodes[0] ?? '';
    return {
      stage: async (volume, entries) =>
        (await caller.upload(node, volumeMethods.stage, { volume }, entries))?.notOwned ?? 0,
      unstage: (volume) => caller.request(node, volumeMethods.unstage, { volume }),
      install: (volume) => caller.request(node, volumeMethods.install, { volume }),
      provide: (volume) => caller.request(node, volumeMethods.provide, { volume }),
    };
  }

  async fetchRevision(): Promise<number> {
    return Math.max(0, ...(await Promise.all(this.#members.map((name) => this.#fetchMemberRevision(name)))));
  }

  async halt({ killsPods }: { readonly killsPods: boolean }): Promise<void> {
    const liveComponents = (await this.#supervisor.status()).components.filter(
      ({ state, needsDocker, certificateExpired }) =>
        state !== 'stopped' && state !== 'paused' && needsDocker === undefined && certificateExpired === null,
    );
    const apiservers = liveComponents.filter(({ kind }) => kind === 'apiserver').map(({ name }) => name);
    // Leader-elected components cache old state, such as a ReplicaSet's expected pods.
    const leaderElectedNames = liveComponents
      .filter(({ kind }) => descriptionOf(kind).usesLeaderElection)
      .map(({ name }) => name);
    // A backup of another version also restarts the apiservers, which create their built-in objects at start.
    const { isFromThisRelease, minors } = this.#backup;
    const namesToRestart =
      isFromThisRelease && minors.backupMinor === minors.newMinor
        ? leaderElectedNames
        : [...apiservers, ...leaderElectedNames];
    this.#componentsToAwait = [...apiservers, ...leaderElectedNames, ...(killsPods ? this.#nodes : [])];
    await this.#leaveOldStore(
      liveComponents.filter(({ state }) => state === 'running').map(({ name }) => name),
    );
    await Promise.all([
      this.#reset(namesToRestart, { text: 'restarts the components that have cached the old state' }),
      killsPods && this.#killPods(),
    ]);
  }

  async resume(revision: number): Promise<void> {
    const { oldMinor, newMinor } = this.#backup.minors;
    if (newMinor !== oldMinor) await this.#changeVersion(newMinor);
    const members = Object.keys(etcdPeerAddresses(this.#knownCluster.cluster));
    const details = { text: 'starts the restored etcd members' };
    const isStandingBy = (name: string) => this.#standbyMembers.includes(name);
    await Promise.all([
      this.#reset(members.filter(isStandingBy), details),
      this.#controlComponents(
        'start',
        members.filter((name) => !isStandingBy(name)),
        details,
      ),
    ]);
    await runAllToCompletion(members, (name) =>
      this.#waitForStatus(
        name,
        'join the restored store',
        async ({ ready }) => ready === true && (await this.#fetchMemberRevision(name)) >= revision,
      ),
    );
    const apiservers = instanceNames(this.#knownCluster.cluster, 'apiserver');
    const isReady = async (name: string) =>
      (await this.#caller.tryQuery(name, debugMethods.ready)) === true &&
      (!apiservers.includes(name) || (await this.#hasReloadedCaches(name)));
    await runAllToCompletion(this.#componentsToAwait, async (name) => {
      if (!(await this.#pollUntil(readyTimeoutMs, () => isReady(name))))
        this.#host.terminal.progress(`warning: ${name} is not ready yet; see 'kubelab status'`);
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.#caller.close(), this.#supervisor.close()]);
  }

  /**
   * Allows etcd members that are being added or replaced to start. Their containers may still be waiting for
   * the supervisor's permission.
   */
  async #admitMembers(names: readonly string[]): Promise<void> {
    if (!this.#hasContainers) return;
    await this.#controlComponents('admit', names, { text: `admits ${names.join(', ')} for a restore` });
    const isResponding = async (name: string) =>
      (await this.#caller.tryQuery(name, debugMethods.ready)) !== undefined;
    // A timeout is ignored here: prepare() checks the member's status next, and reports what to do.
    await runAllToCompletion(names, (name) => this.#pollUntil(admitTimeoutMs, () => isResponding(name)));
  }

  /**
   * Restarts the apiservers with another Kubernetes minor version. Call this while etcd is down, because an
   * apiserver with the higher version would upgrade the restored data.
   */
  async #changeVersion(minor: number): Promise<void> {
    const { cluster } = this.#knownCluster;
    const version = { minor };
    const apiservers = instanceNames(cluster, 'apiserver').filter((name) =>
      this.#componentsToAwait.includes(name),
    );
    const startTimes = new Map<string, string | undefined>();
    await runAllToCompletion(apiservers, (name) =>
      this.#waitForStatus(name, 'answer', ({ startTime }) => {
        startTimes.set(name, startTime);
        return true;
      }),
    );
    await this.#caller.request('supervisor', restoreControlMethods.restoreVersion, {
      version: versionText(version),
    });
    await recordVersionOnHost(this.#host.world, cluster, version);
    await runAllToCompletion(apiservers, (name) =>
      this.#waitForStatus(name, `start as 1.${minor}`, ({ startTime }) => startTime !== startTimes.get(name)),
    );
  }

  /**
   * Makes the components start over, in the same process if possible. A component that cannot do that, or
   * does not respond, is restarted.
   */
  async #reset(names: readonly string[], details: StepDetails): Promise<void> {
    await this.#controlComponents('reset', names, details);
    const resetNames = await this.#tryToReset(names);
    const otherNames = names.filter((name) => !resetNames.includes(name));
    await this.#controlComponents('restart', otherNames, { text: `restarts ${otherNames.join(', ')}` });
  }

  /** Returns the components that have accepted the request. */
  async #tryToReset(names: readonly string[]): Promise<string[]> {
    const responses = await Promise.all(names.map((name) => this.#caller.tryQuery(name, resetMethods.reset)));
    return names.filter((_, index) => responses[index] !== undefined);
  }

  /** Resolves when each member is stopped or standing by. */
  async #leaveOldStore(runningNames: readonly string[]): Promise<void> {
    const members = this.#members;
    const details = { text: `restores ${this.#backup.name}`, settles: true };
    if (this.#hasContainers) {
      await this.#reset(members, details);
      this.#standbyMembers = members;
    } else {
      await this.#controlComponents('reset', members, details);
      const remainingMembers = Object.keys(etcdPeerAddresses(this.#knownCluster.cluster));
      this.#standbyMembers = await this.#tryToReset(
        remainingMembers.filter((name) => runningNames.includes(name)),
      );
      const otherNames = members.filter((name) => !this.#standbyMembers.includes(name));
      await this.#controlComponents('stop', otherNames, { text: `stops ${otherNames.join(', ')}` });
    }
    await runAllToCompletion(this.#standbyMembers, (name) =>
      this.#waitForStatus(name, 'leave the old store', ({ role }) => role === restoringRole),
    );
  }

  /**
   * An apiserver stays ready during a short outage. It responds to a consistent list only after it has
   * noticed the new store, and dropped the cached objects of the old store.
   */
  async #hasReloadedCaches(apiserver: string): Promise<boolean> {
    const head = { method: 'GET', path: '/api/v1/namespaces' };
    return (await this.#caller.tryCall(apiserver, apiMethods.request, head))?.code === 200;
  }

  /** Kills all pods. The kubelets then run again, but cannot start any pod while the store is down. */
  async #killPods(): Promise<void> {
    const nodes = this.#nodes;
    await this.#controlComponents('stop', nodes, {
      text: 'stops all pods to replace the data of volumes',
      wholeNode: true,
    });
    await this.#controlComponents('start', nodes, { text: 'starts the kubelets again' });
    await runAllToCompletion(nodes, (name) =>
      this.#waitForStatus(name, 'start again', ({ ready }) => ready === false),
    );
  }

  /**
   * Asks the supervisor to apply `action` to the components. `text` describes the step in the incident that
   * records the restore.
   */
  async #controlComponents(
    action: RestoreRequest['action'],
    names: readonly string[],
    details: StepDetails,
  ): Promise<void> {
    if (names.length > 0)
      await this.#caller.request('supervisor', restoreControlMethods.restore, {
        id: this.#restoreId,
        action,
        names,
        ...details,
      });
  }

  async #fetchStatuses(names: readonly string[]): Promise<ComponentStatus[]> {
    return (await this.#supervisor.status()).components.filter(({ name }) => names.includes(name));
  }

  async #fetchMemberRevision(name: string): Promise<number> {
    return (await this.#caller.tryQuery(name, storeMethods.status, 1_000))?.header.revision ?? 0;
  }

  /** Waits until a component responds, and its status matches. */
  async #waitForStatus(
    name: string,
    goal: string,
    matches: (status: DebugStatus) => boolean | Promise<boolean>,
  ): Promise<void> {
    const condition = async () => {
      const status = await this.#caller.tryQuery(name, debugMethods.status);
      return status !== undefined && matches(status);
    };
    if (!(await this.#pollUntil(statusTimeoutMs, condition)))
      throw new UsageError(
        `${name} did not ${goal} within ${statusTimeoutMs / 1_000} s; see 'kubelab status' and its log`,
      );
  }

  async #pollUntil(limitMs: number, condition: () => Promise<boolean>): Promise<boolean> {
    const { clock, timers } = this.#host.world;
    for (
      const deadlineAtMs = clock.monotonicMs() + limitMs;
      clock.monotonicMs() < deadlineAtMs;
      await timers.sleep(pollMs)
    )
      if (await condition()) return true;
    return false;
  }
}
