import { hostNodeOf, parseInstanceName } from '@kubelab/topology';
import { machineName } from '../cluster/container-layout.js';
import type { ComponentStatus } from './contract.js';

/*
 * No container has Docker's socket, so some faults can only be undone by the user. This file builds the
 * messages that name the Docker commands to run. A "machine" is the container whose network namespace the
 * components of one node share.
 */

/**
 * Why a container does not respond, as inferred from connection attempts. `gone`: its network does not exist.
 * `ended`: its network exists, but nothing listens. `frozen`: the kernel accepts connections, and the process
 * does not handle them. `refusesTls`: the certificates do not match. `unknown`: no response came in time.
 */
export type UnresponsiveCause = 'gone' | 'ended' | 'frozen' | 'refusesTls' | 'unknown';

export const containersDownAdvice =
  "this cluster's containers are not running; start them with 'docker compose up -d'";

export const supervisorDownAdvice =
  "the supervisor container is not responding; run 'docker compose start supervisor', or 'docker compose unpause supervisor' if it is paused";

export const unfinishedChangeAdvice =
  "components are being added, removed or replaced. If that command was interrupted, run 'kubelab finish'";

export const stopWithDockerAdvice =
  "this cluster runs in Docker: 'docker compose stop' stops its containers, and 'docker compose down' also removes them. Both keep the cluster's state";

export const wipeWithDockerAdvice =
  "this cluster runs in Docker: 'docker compose down --volumes' deletes its containers and its state";

/** Returns the problem and its remedy. `componentNames` has the names of the cluster's components. */
export function dockerAdvice(
  name: string,
  cause: UnresponsiveCause,
  componentNames: readonly string[],
): string {
  switch (cause) {
    case 'gone':
    case 'ended':
      return downAdvice([{ name, cause }], componentNames);
    case 'frozen':
      return `the container ${name} is not responding: if it is paused, run 'docker compose unpause ${name}'. If it is hung, run 'docker compose restart ${name}'`;
    case 'refusesTls':
      return `the certificate of ${name} is not accepted: 'docker compose up -d' renews it, and 'docker compose restart ${name}' loads it`;
    case 'unknown':
      return `the container ${name} is not responding in time: 'docker compose ps ${name}' shows its state, and 'docker compose restart ${name}' restarts it`;
    default:
      return cause satisfies never;
  }
}

/** A component whose container does not run, or has no network. */
interface DownComponent {
  readonly name: string;
  readonly cause: 'gone' | 'ended';
}

/**
 * Merges the repair advice (`needsDocker`) of all components of a cluster. The containers that are down share
 * one text, so that one command brings them all back. Other texts are not changed.
 */
export function mergeDockerAdvice<Component extends Pick<ComponentStatus, 'name' | 'needsDocker'>>(
  components: readonly Component[],
): Component[] {
  const componentNames = components.map(({ name }) => name);
  const downComponents = components.flatMap(({ name, needsDocker }) =>
    (['gone', 'ended'] as const)
      .filter((cause) => needsDocker === dockerAdvice(name, cause, componentNames))
      .map((cause) => ({ name, cause })),
  );
  return components.map((component) =>
    downComponents.some(({ name }) => name === component.name)
      ? { ...component, needsDocker: downAdvice(downComponents, componentNames) }
      : component,
  );
}

/**
 * From the network, stopped, removed and disconnected containers look the same. Recreating repairs all of
 * them, but discards their Docker logs, so `startAdvice` comes first if it can work.
 */
function downAdvice(downComponents: readonly DownComponent[], componentNames: readonly string[]): string {
  const containers = unique(
    downComponents.map(({ name, cause }) => (cause === 'gone' ? (machineNameOf(name) ?? name) : name)),
  );
  const isSingular = containers.length === 1;
  const problem = `the ${isSingular ? 'container' : 'containers'} ${containers.join(', ')} ${isSingular ? 'is' : 'are'} not running`;
  const recreateText = recreateCommand(containers, componentNames);
  // Docker binds a container to the ID of the machine whose network it shares. After that machine is
  // recreated, none of its components can start.
  const machinesWithAllDown = unique(componentNames.flatMap((name) => machineNameOf(name) ?? [])).filter(
    (machine) => componentsOn(machine, componentNames).every((name) => containers.includes(name)),
  );
  if (machinesWithAllDown.length > 0)
    return `${problem}. If ${machinesWithAllDown.join(' or ')} was recreated, its components must be recreated too. Run '${recreateText}'`;
  const startAdvice = `'docker compose start ${containers.join(' ')}' starts ${isSingular ? 'it' : 'them'}`;
  const exitedNames = downComponents.filter(({ cause }) => cause === 'ended').map(({ name }) => name);
  const logsAdvice =
    exitedNames.length === 0 ? '' : `, and 'docker compose logs ${exitedNames.join(' ')}' shows errors`;
  return `${problem}: ${startAdvice}${logsAdvice}. If a container was removed or has lost its network, run '${recreateText}'`;
}

/** Returns the advice for a container that was reconnected to the network without its fixed IP address. */
export function addressChangedAdvice(name: string, componentNames: readonly string[]): string {
  const container = machineNameOf(name) ?? name;
  return `the container ${container} has an unexpected IP address: '${recreateCommand([container], componentNames)}' restores its address`;
}

function recreateCommand(containers: readonly string[], componentNames: readonly string[]): string {
  // Containers that share a network stay attached to the old container's network namespace.
  const services = containers.flatMap((container) => [container, ...componentsOn(container, componentNames)]);
  return `docker compose up -d --no-deps --force-recreate ${unique(services).join(' ')}`;
}

const unique = (names: readonly string[]): string[] => [...new Set(names)];

const componentsOn = (machine: string, componentNames: readonly string[]): string[] =>
  componentNames.filter((name) => machineNameOf(name) === machine);

function machineNameOf(name: string): string | undefined {
  const instance = parseInstanceName(name);
  const machine = instance && hostNodeOf(instance);
  return machine === undefined ? undefined : machineName(machine);
}
