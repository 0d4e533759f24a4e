import { isRecord } from '@kubelab/world/helpers';
import { FaultError, FieldReader, formatForError, namespacePattern, podNamePattern } from './fields.js';
import type { PodSet } from './pod-fault.js';

/** Reads a PodSet, or its short form: `db-0`, `app=db`, `shop/db-0`, `shop/app=db`, `shop/*`. */
export function parsePodSet(input: unknown, path: string): PodSet {
  const value = typeof input === 'string' && input !== '' ? expandPodSet(input) : input;
  if (!isRecord(value))
    throw new FaultError(
      path,
      `must be a pod (db-0), a selector (shop/app=db) or all pods of a namespace (shop/*), not ${formatForError(input)}`,
    );
  const unknownField = Object.keys(value).find((field) => !['namespace', 'selector', 'name'].includes(field));
  if (unknownField !== undefined)
    throw new FaultError(`${path}.${unknownField}`, 'unknown field; valid fields: namespace, selector, name');
  const fields = new FieldReader(value, path, 'pods');
  const podSet: PodSet = {
    namespace: 'default',
    ...fields.readFilter('namespace', 'the name of a namespace', namespacePattern),
    ...fields.readFilter('selector', 'a label selector such as app=db', /\S/),
    ...fields.readFilter('name', 'the name of a pod', podNamePattern),
  };
  if (podSet.name !== undefined && podSet.selector !== undefined)
    throw new FaultError(fields.pathOf('selector'), 'set either a selector (app=db) or a name');
  return podSet;
}

/**
 * Converts a short form such as `shop/app=db` to a PodSet. A namespace has no dots, so the slash in
 * `app.kubernetes.io/name=db` belongs to the label.
 */
export function expandPodSet(text: string): PodSet {
  const [, namespace = 'default', nameOrSelector = ''] = /^(?:([-\w]+)\/)?(.*)$/s.exec(text) ?? [];
  if (nameOrSelector === '*') return { namespace };
  return podNamePattern.test(nameOrSelector)
    ? { namespace, name: nameOrSelector }
    : { namespace, selector: nameOrSelector };
}

export function describePodSet({ namespace, name, selector }: PodSet): string {
  return `${namespace}/${name ?? selector ?? '*'}`;
}
