import { type Container, deepEqual } from '@kubelab/api';
import { KubectlError } from './contract.js';
import { podSpecOf } from './pods.js';
import type { Found, Session } from './session.js';

export const containersFlag = '-c, --containers=NAME';

/** Returns the container of `-c`, or all, with their JSON pointers. */
export function chosenContainers({ args }: Session, found: Found) {
  const wanted = args.text('containers') ?? '*';
  const { path, ...lists } = podSpecOf(found);
  const chosen = Object.entries(lists)
    .flatMap(([list, containers]) =>
      containers.map((container, at) => ({ container, pointer: ['', ...path, list, at].join('/') })),
    )
    .filter(({ container }) => wanted === '*' || container.name === wanted);
  if (chosen.length === 0) throw new KubectlError(`unable to find container named ${wanted}`);
  return chosen;
}

/** Replaces a field of the chosen containers. Returns undefined if that changes nothing. */
export async function changeContainers<Field extends keyof Container>(
  session: Session,
  found: Found,
  field: Field,
  change: (old: Container[Field]) => Container[Field],
): Promise<Found | undefined> {
  const operations = chosenContainers(session, found).flatMap(({ container, pointer }) => {
    const value = change(container[field]);
    if (deepEqual(value, container[field])) return [];
    // The patch's `test` operation fails if somebody else has changed the container meanwhile.
    return [
      { op: 'test', path: pointer, value: container },
      { op: value === undefined ? 'remove' : 'add', path: `${pointer}/${field}`, value },
    ];
  });
  return operations.length === 0 ? undefined : session.patch(found, 'json', operations);
}
