import type { ComponentDescription, InstanceContext, Peer } from './contract.js';

/**
 * Declares a kind of component (see the components folder). It only type-checks the description and preserves
 * `kind` as a literal type.
 */
export function defineComponent<const Kind extends string>(
  description: ComponentDescription<Kind>,
): ComponentDescription<Kind> {
  return description;
}

/** Formats a flag's value: `HOST:PORT,HOST:PORT`. */
export function addressList(peers: readonly Peer[]): string {
  return peers.map(({ address }) => address).join(',');
}

/** Formats a flag's value: `NAME=HOST:PORT,NAME=HOST:PORT`. */
export function memberList(peers: readonly Peer[]): string {
  return peers.map(({ name, address }) => `${name}=${address}`).join(',');
}

/** Formats all other components and the supervisor, if there is one, as `memberList` does. */
export function observedList({ otherInstances, settings }: InstanceContext): string {
  const supervisor = settings.supervisor ?? settings.containerSupervisor;
  return `${memberList(otherInstances())}${supervisor === undefined ? '' : `,supervisor=${supervisor}`}`;
}
