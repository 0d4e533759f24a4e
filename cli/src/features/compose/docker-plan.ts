import { machineName, supervisorContainer } from '@kubelab/supervisor/cluster';
import type { Instances } from '@kubelab/supervisor/containers';
import { instanceNamed, machineOf, namesOnNode } from '@kubelab/topology';
import type { PendingDockerWork } from './docker-note.js';

/**
 * Adds to the pending work what Docker has to do, so that the services `before` become the services `now`.
 */
export function withDifference(
  pending: PendingDockerWork,
  { before, now }: { readonly before: readonly string[]; readonly now: readonly string[] },
): PendingDockerWork {
  return {
    start: now.filter((name) => pending.start.includes(name) || !before.includes(name)),
    remove: [...new Set([...pending.remove, ...before])].filter((name) => !now.includes(name)),
  };
}

/** Returns the services that have to run before the instances that join can become ready. */
export function joiningServices({ own = {} }: Instances): string[] {
  return Object.entries(own).flatMap(([name, { phase }]) => {
    const instance = instanceNamed(name);
    if (instance === undefined || phase === undefined || phase === 'leaving') return [];
    const machine = machineOf(instance);
    if (machine === undefined) return [name];
    return [machineName(machine), ...(instance.description.perNode ? namesOnNode(machine) : [name])];
  });
}

/** Whether a service is being removed, by itself or with its node. */
export function isLeaving({ own = {} }: Instances, service: string): boolean {
  const instance = instanceNamed(service);
  const node = instance === undefined ? Number(service.split('-').at(-1)) : machineOf(instance);
  return [service, ...(node === undefined ? [] : namesOnNode(node))].some(
    (name) => own[name]?.phase === 'leaving',
  );
}

/**
 * Returns the wrapper's steps for the pending work: arguments for `docker`. `project` is the prefix of the
 * volumes' names. If it is unknown, volumes are kept, and are emptied when an instance gets the same name.
 */
export function dockerCommands({ start, remove }: PendingDockerWork, project: string | undefined): string[] {
  const withData = remove.filter((name) => instanceNamed(name)?.description.container.keepsData);
  const volumes = project === undefined ? [] : withData.map((name) => `${project}_${name}`);
  // Compose recreates the supervisor if it needs the key volume of a new name.
  const starting = start.length === 0 ? [] : [...new Set([supervisorContainer.host, ...start])];
  const commands = [
    ['compose rm --stop --force', remove],
    ['volume rm --force', volumes],
    ['compose up --detach --no-deps', starting],
  ] as const;
  return commands.flatMap(([command, names]) =>
    names.length === 0 ? [] : [`${command} ${names.join(' ')}`],
  );
}

/**
 * Returns the name of Compose's project from the text of /proc/self/mountinfo in a container that mounts
 * /state.
 */
export function parseComposeProject(mountInfo: string): string | undefined {
  return /\/volumes\/([\w-]+)_state\/_data \/state /.exec(mountInfo)?.[1];
}
