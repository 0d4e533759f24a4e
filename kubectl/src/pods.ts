// Helpers for kubectl commands that select a pod or container, such as `logs`, `exec` and `attach`.

import {
  type Container,
  isObject,
  type KubeObject,
  labelSelectorText,
  objectPath,
  type Pod,
  podKind,
  type SelectorLike,
} from '@kubelab/api';
import { KubectlError } from './contract.js';
import { resolveKinds } from './discovery.js';
import type { ObjectWithKind, Session } from './session.js';
import { readTarget } from './targets.js';

export const containerFlag = '-c, --container=NAME';
export const streamFlags = ['-i, --stdin', '-t, --tty'];

/** Returns the selector of a workload or a Service. */
export function selectorOf({ kind, spec }: KubeObject): SelectorLike | undefined {
  if (!isObject(spec) || !isObject(spec.selector)) return undefined;
  const selector: SelectorLike = spec.selector;
  if (kind !== 'Service' && kind !== 'ReplicationController') return selector;
  return {
    matchLabels: Object.fromEntries(
      Object.entries(spec.selector).map(([key, value]) => [key, String(value)]),
    ),
  };
}

/** Returns the spec and the containers of a pod or of a workload's template. */
export function podSpecOf({ kind, object }: ObjectWithKind) {
  const templatePath = ['spec', 'template', 'spec'];
  const path =
    { Pod: ['spec'], CronJob: ['spec', 'jobTemplate', ...templatePath] }[kind.kind] ?? templatePath;
  const spec = path.reduce<unknown>((value, key) => (isObject(value) ? value[key] : undefined), object);
  if (!isObject(spec))
    throw new KubectlError(
      `error: ${kind.resource}/${object.metadata.name} the object is not a pod or does not have a pod template: *${kind.version}.${kind.kind}`,
    );
  const asList = (value: unknown): Container[] => (Array.isArray(value) ? value : []);
  return { spec, containers: asList(spec.containers), initContainers: asList(spec.initContainers) };
}

/** Resolves `POD` or `TYPE/NAME` to pods. A workload's ready pods come first, then the oldest. */
export async function resolvePods(
  session: Session,
  reference: string | undefined,
  namespace = session.namespace,
): Promise<[Pod, ...Pod[]]> {
  const [name, type = 'pods'] = (reference ?? '').split('/').reverse();
  if (!name) throw new KubectlError('pod or type/name must be specified');
  const [kind = podKind] = await resolveKinds(session, type);
  const { client } = session;
  const object: Pod = await readTarget(session, { kind, namespace, name });
  if (kind === podKind) return [object];
  const selector = selectorOf(object);
  if (selector === undefined)
    throw new KubectlError(
      `${reference} has no pod selector; name one of the pods that 'kubectl get pods -n ${namespace}' lists`,
    );
  const { items } = await client
    .for<Pod>(podKind)
    .list({ namespace, labelSelector: labelSelectorText(selector) });
  const sortKeyOf = ({ metadata, status }: Pod) => {
    const isReady = status?.conditions?.some(
      (condition) => condition.type === 'Ready' && condition.status === 'True',
    );
    const penalties = [metadata.deletionTimestamp !== undefined, status?.phase !== 'Running', !isReady];
    return `${penalties.map(Number).join('')}${metadata.creationTimestamp}`;
  };
  const [bestPod, ...otherPods] = items.toSorted(
    (a, b) => Number(sortKeyOf(a) > sortKeyOf(b)) - Number(sortKeyOf(a) < sortKeyOf(b)),
  );
  if (bestPod === undefined)
    throw new KubectlError(
      `${reference} has no pods; 'kubectl describe ${reference} -n ${namespace}' shows its selector and events`,
    );
  return [bestPod, ...otherPods];
}

/**
 * Returns the container name given with `-c`. Defaults to the pod's default-container annotation, and then to
 * its first container.
 */
export function selectContainer(session: Session, pod: Pod): string {
  const requestedName = session.args.text('container');
  if (requestedName !== undefined) return requestedName;
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const defaultName = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  if (defaultName && [...containers, ...initContainers].some(({ name }) => name === defaultName))
    return defaultName;
  if (defaultName)
    session.warn(`Default container name "${defaultName}" not found in pod ${pod.metadata.name}`);
  const containerNames = [
    ...containers.map(({ name }) => name),
    ...initContainers.map(({ name }) => `${name} (init)`),
  ];
  if (containerNames.length > 1 && !session.args.isEnabled('all-pods'))
    session.warn(`Defaulted container "${containerNames[0]}" out of: ${containerNames.join(', ')}`);
  return containerNames[0] ?? '';
}

export function podPath({ metadata }: Pod, subresource: string): string {
  return `${objectPath(podKind, metadata.namespace, metadata.name)}/${subresource}`;
}

/**
 * Runs a command in a container, or attaches to the container if `command` is empty. Returns the exit code.
 */
export async function execOrAttach(
  session: Session,
  pod: Pod,
  command: readonly string[],
  container = selectContainer(session, pod),
): Promise<number> {
  const { args, connection } = session;
  const query = new URLSearchParams({ container });
  const stdin = args.isEnabled('stdin');
  const tty = stdin && args.isEnabled('tty') && connection.inputIsTerminal;
  if (stdin && args.isEnabled('tty') && !tty)
    session.warn('Unable to use a TTY - input is not a terminal or the right kind of file');
  for (const [name, isOpen] of Object.entries({ stdin, stdout: true, stderr: !tty, tty }))
    if (isOpen) query.set(name, 'true');
  for (const commandWord of command) query.append('command', commandWord);
  const url = `${podPath(pod, command.length > 0 ? 'exec' : 'attach')}?${query}`;
  const { status, message, details } = await connection.openStream({
    url,
    headers: session.impersonation,
    stdin,
    tty,
  });
  if (status === 'Success') return 0;
  const exitCause = details?.causes?.find(({ reason }) => reason === 'ExitCode');
  if (exitCause === undefined)
    throw new KubectlError(message ?? 'the connection to the container ended without an exit code');
  return Number(exitCause.message);
}
