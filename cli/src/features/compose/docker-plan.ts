// Computes the Docker commands that apply a `kubelab add` or `remove` to a Compose cluster.

import { machineName, supervisorContainerAddress } from '@kubelab/supervisor/cluster';
import type { InstanceOptions } from '@kubelab/supervisor/containers';
import { hostNodeOf, instanceNamesOnNode, parseInstanceName } from '@kubelab/topology';
import type { PendingDockerWork } from './pending-docker-work.js';

/**
 * Extends the pending work: services that are only in `newServices` must be started, and services that are
 * only in `oldServices` must be removed.
 */
export function extendPendingWork(
  pendingWork: PendingDockerWork,
  {
    oldServices,
    newServices,
  }: { readonly oldServices: readonly string[]; readonly newServices: readonly string[] },
): PendingDockerWork {
  return {
    start: newServices.filter((name) => pendingWork.start.includes(name) || !oldServices.includes(name)),
    remove: [...new Set([...pendingWork.remove, ...oldServices])].filter(
      (name) => !newServices.includes(name),
    ),
  };
}

/**
 * Returns the services that must be started for the instances being added, including their node's machine
 * container.
 */
export function joiningServices({ own: instanceSettings = {} }: InstanceOptions): string[] {
  return Object.entries(instanceSettings).flatMap(([name, { phase }]) => {
    const instance = parseInstanceName(name);
    if (instance === undefined || phase === undefined || phase === 'leaving') return [];
    const machine = hostNodeOf(instance);
    if (machine === undefined) return [name];
    return [machineName(machine), ...(instance.description.perNode ? instanceNamesOnNode(machine) : [name])];
  });
}

/** Whether a service is being removed, by itself or with its node. */
export function isLeaving({ own: instanceSettings = {} }: InstanceOptions, service: string): boolean {
  const instance = parseInstanceName(service);
  const node = instance === undefined ? Number(service.split('-').at(-1)) : hostNodeOf(instance);
  return [service, ...(node === undefined ? [] : instanceNamesOnNode(node))].some(
    (name) => instanceSettings[name]?.phase === 'leaving',
  );
}

/**
 * Returns the arguments of each `docker` command that the ./kubelab wrapper script must run. `project` is the
 * prefix of the volumes' names. If the project is unknown, volumes are not deleted; a later instance with the
 * same name empties its volume.
 */
export function dockerCommands({ start, remove }: PendingDockerWork, project: string | undefined): string[] {
  const statefulServices = remove.filter(
    (name) => parseInstanceName(name)?.description.container.hasDataVolume,
  );
  const volumes = project === undefined ? [] : statefulServices.map((name) => `${project}_${name}`);
  // Includes the supervisor, which Compose must recreate to mount a new instance's certificate volume.
  const servicesToStart = start.length === 0 ? [] : [...new Set([supervisorContainerAddress.host, ...start])];
  const commands = [
    ['compose rm --stop --force', remove],
    ['volume rm --force', volumes],
    ['compose up --detach --no-deps', servicesToStart],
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
