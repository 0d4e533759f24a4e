import { type KubeObject, knownKind, type Pod, podKind, type StorageClass } from '@kubelab/api';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { type ComponentStatus, connectSupervisor } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import { allObjectsOf, mapVersions } from '../install/objects.js';
import {
  isSetupError,
  pollUntilClear,
  retryWhileUnavailable,
  type Session,
  withoutInterrupts,
} from '../session.js';
import { excludeClientNode, hideFromTopology } from './client-node.js';
import { describeDifferences, hasShortTolerations, requireStrict } from './fidelity.js';
import { isStorageClass, planStorage, storageRemedy, withVolumeParameters } from './storage-plan.js';

const storageClassKind = knownKind('storage.k8s.io', 'v1', 'StorageClass');
const storageKinds = [
  storageClassKind,
  knownKind('storage.k8s.io', 'v1', 'CSIDriver'),
  knownKind('', 'v1', 'PersistentVolume'),
];
const statusTimeoutMs = 30_000;

interface SetupOptions {
  readonly isTemporary: boolean;
  /** The command line that runs this test. */
  readonly command: string;
}

/**
 * Prepares a running cluster for a failover test, before the application is installed: checks its settings
 * and creates the needed StorageClasses.
 */
export class ClusterSetup {
  readonly #session: Session;
  readonly #options: SetupOptions;
  /** The StorageClasses that the test provides, each with the class that it replaced. */
  readonly #originalClasses = new Map<string, StorageClass | undefined>();
  #missingClassesHint: string | undefined;

  constructor(session: Session, options: SetupOptions) {
    this.#session = session;
    this.#options = options;
  }

  /**
   * Returns notes for the report. Rejects with UsageError if the test requires strict mode (Kubernetes'
   * timeouts) and the cluster is not in it.
   */
  async check(): Promise<string[]> {
    const { host, access, test } = this.#session;
    const { cluster, tls } = await access.read();
    const kubelabCommand = access.command;
    const restartCommand = cluster.containers
      ? 'KUBELAB_STRICT=true docker compose up --detach --wait'
      : `${kubelabCommand} down && ${kubelabCommand} up --strict --detach`;
    const supervisor = connectSupervisor(host.createWireContext('kubelab'), cluster, tls);
    let components: readonly ComponentStatus[] = [];
    const checkStrict = async () => {
      try {
        ({ components } = await supervisor.status());
      } catch (error) {
        // A non-strict test can run even if the supervisor is unreachable.
        if (test.isStrict || !isSetupError(error)) throw error;
      }
      return test.isStrict ? requireStrict(components, restartCommand) : undefined;
    };
    // Retries while `checkStrict` returns a message, and returns the last message on timeout.
    const problem = await pollUntilClear(this.#session, checkStrict, statusTimeoutMs).finally(() =>
      supervisor.close(),
    );
    if (problem !== undefined)
      throw new UsageError(
        `cannot check that the cluster is strict: ${problem}. For details, run: ${kubelabCommand} status`,
      );
    if (test.isStrict && !this.#options.isTemporary) await this.#warnOfShortTolerations();
    const command = this.#options.command.replace(' --timings kubelab', '');
    const advice = `For Kubernetes' behaviour and the strict rules, run: ${command} --strict`;
    return [describeDifferences(components, cluster), ...(test.isStrict ? [] : [advice])];
  }

  /** Returns the test to install. In an existing cluster, call restore() even if this rejects. */
  async prepare(): Promise<Session['test']> {
    const { test } = this.#session;
    await this.#provideClasses();
    // The node that is reserved for the test's client must not affect where the application is scheduled.
    const hasClientNode = test.isStrict && this.#options.isTemporary;
    if (hasClientNode) await hideFromTopology(this.#session);
    const adapt = (objects: readonly KubeObject[]): KubeObject[] =>
      objects
        .filter((object) => !isStorageClass(object) || !this.#originalClasses.has(object.metadata.name))
        .map((object) => (hasClientNode ? excludeClientNode(object) : object));
    return { ...test, objects: adapt(test.objects), versions: mapVersions(test.versions, adapt) };
  }

  /**
   * Rethrows an installation error with a hint about missing StorageClasses, which the scheduler's messages
   * do not mention.
   */
  rethrowWithHint(error: unknown): never {
    if (this.#missingClassesHint === undefined || !(error instanceof UsageError)) throw error;
    if (error.message.includes('needs StorageClass')) throw error;
    throw new UsageError(`${error.message.replace(/\.$/, '')}. ${this.#missingClassesHint}`);
  }

  /** Restores the cluster's StorageClasses. Returns an error message if that fails. */
  restore(): Promise<string | undefined> {
    return pollUntilClear(withoutInterrupts(this.#session), async () => {
      for (const [name, originalClass] of this.#originalClasses)
        await this.#replaceClass(name, originalClass);
      return undefined;
    });
  }

  async #warnOfShortTolerations(): Promise<void> {
    const { api, test, warn } = this.#session;
    await retryWhileUnavailable(this.#session, async () => {
      const { items } = await api.for<Pod>(podKind).list({ namespace: test.namespace });
      const name = items.find(hasShortTolerations)?.metadata.name;
      if (name !== undefined)
        warn(
          `Pod ${name} leaves a failed node after 5 s instead of 300 s. Recreate pods from before strict mode.`,
        );
    });
  }

  async #provideClasses(): Promise<void> {
    const { access, api, test, progress, warn } = this.#session;
    const { containers: isCompose } = (await access.read()).cluster;
    const existingObjects: KubeObject[] = [];
    for (const kind of storageKinds) {
      await retryWhileUnavailable(this.#session, async () => {
        const { items } = await api.for(kind).list();
        const typeMeta = {
          apiVersion: [kind.group, kind.version].filter(Boolean).join('/'),
          kind: kind.kind,
        };
        existingObjects.push(
          ...items.filter(({ spec }) => !valueAt(spec, 'claimRef')).map((item) => ({ ...item, ...typeMeta })),
        );
      });
    }
    const { classes, missingClasses, sharedClasses } = planStorage(
      { ...test, objects: allObjectsOf(test) },
      existingObjects,
      !isCompose,
    );
    for (const storageClass of classes.map((item) => withVolumeParameters(item, test))) {
      const { name } = storageClass.metadata;
      this.#originalClasses.set(
        name,
        existingObjects.filter(isStorageClass).find(({ metadata }) => metadata.name === name),
      );
      await retryWhileUnavailable(this.#session, () => this.#replaceClass(name, storageClass));
      progress(`created StorageClass ${name} with the provisioner ${storageClass.provisioner}`);
    }
    for (const name of isCompose ? sharedClasses : [])
      warn(`In Compose, pods that share a PVC of StorageClass ${name} have to run on the same node.`);
    if (missingClasses.length === 0) return;
    this.#missingClassesHint = `The cluster has no StorageClass ${missingClasses.join(', ')}. ${storageRemedy(missingClasses, test)}.`;
    warn(this.#missingClassesHint);
  }

  /**
   * Deletes and recreates the StorageClass, because its provisioner is immutable. Deleting a class does not
   * affect its volumes.
   */
  async #replaceClass(name: string, newClass: StorageClass | undefined): Promise<void> {
    const classes = this.#session.api.for<StorageClass>(storageClassKind);
    await classes.delete({ name }).catch(ignoreNotFound);
    if (newClass === undefined) return;
    const { labels, annotations } = newClass.metadata;
    await classes.create({ ...newClass, metadata: { name, labels, annotations } });
  }
}
