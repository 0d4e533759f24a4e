import { instanceNamed, machineOf } from '@kubelab/topology';
import { machineName } from '../cluster/container-deployment.js';

/*
 * No container has Docker's socket, so some faults can only be undone by the user. These are the texts that
 * say how.
 */

/**
 * The outside view of a container that does not answer. `gone`: its network is not there. `ended`: its
 * network is there, but nothing listens. `frozen`: the kernel accepts connections, and nobody takes them.
 * `refusesTls`: the certificates do not fit. `unknown`: no answer came in time.
 */
export type Silence = 'gone' | 'ended' | 'frozen' | 'refusesTls' | 'unknown';

export const containersAreDown =
  "this cluster's containers are not running; start them with 'docker compose up -d'";

export const supervisorIsDown =
  "the supervisor container is not responding; run 'docker compose start supervisor', or 'docker compose unpause supervisor' if it is paused";

export const unfinishedChange =
  "components are being added, removed or replaced. If that command was interrupted, run 'kubelab finish'";

export const onlyDockerEnds =
  "this cluster runs in Docker: 'docker compose stop' stops its containers, and 'docker compose down' also removes them. Both keep the cluster's state";

export const onlyDockerWipes =
  "this cluster runs in Docker: 'docker compose down --volumes' deletes its containers and its state";

/** Returns the problem and its remedy. `all` has the names of the cluster's components. */
export function dockerAdvice(name: string, silence: Silence, all: readonly string[]): string {
  switch (silence) {
    case 'gone':
      return withoutNetwork(name, all);
    case 'ended':
      return `the container ${name} is not running: 'docker compose start ${name}' starts it, and 'docker compose logs ${name}' shows why it exited`;
    case 'frozen':
      return `the container ${name} is not responding: if it is paused, run 'docker compose unpause ${name}'. If it is hung, run 'docker compose restart ${name}'`;
    case 'refusesTls':
      return `the certificate of ${name} is not accepted: 'docker compose up -d' renews it, and 'docker compose restart ${name}' loads it`;
    case 'unknown':
      return `the container ${name} is not responding in time: 'docker compose ps ${name}' shows its state, and 'docker compose restart ${name}' restarts it`;
    default:
      return silence satisfies never;
  }
}

/** From the network, a stopped container and a disconnected one look the same. */
function withoutNetwork(name: string, all: readonly string[]): string {
  const container = machineNameOf(name) ?? name;
  return `the container ${container} is not running: 'docker compose start ${container}' starts it. If it was disconnected from the network: '${recreateCommand(name, all)}'`;
}

/** For a container that was connected again without its address. */
export function movedAdvice(name: string, all: readonly string[]): string {
  return `the container ${machineNameOf(name) ?? name} has an unexpected IP address: '${recreateCommand(name, all)}' restores its address`;
}

function recreateCommand(name: string, all: readonly string[]): string {
  const machine = machineNameOf(name);
  // Containers that share a network stay attached to the old container's network namespace.
  const sharing = all.filter((other) => machine !== undefined && machineNameOf(other) === machine);
  return `docker compose up -d --no-deps --force-recreate ${[machine ?? name, ...sharing].join(' ')}`;
}

function machineNameOf(name: string): string | undefined {
  const instance = instanceNamed(name);
  const machine = instance && machineOf(instance);
  return machine === undefined ? undefined : machineName(machine);
}
