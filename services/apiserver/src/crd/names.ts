import { approvalCondition, type CustomResourceDefinition, isCaBundle, withCondition } from '@kubelab/api';

type Condition = NonNullable<NonNullable<CustomResourceDefinition['status']>['conditions']>[number];
type Status = NonNullable<CustomResourceDefinition['status']>;
type Names = Status['acceptedNames'];

export function isTrue(definition: CustomResourceDefinition, type: string): boolean {
  return (definition.status?.conditions ?? []).some(
    (condition) => condition.type === type && condition.status === 'True',
  );
}

/**
 * Decides which names a definition gets and whether it is established, like the naming and establishing
 * controllers of apiextensions-apiserver. A name that another definition of the group uses is not accepted.
 * Without conflicts and with a valid caBundle, the definition is established, and it stays so.
 */
export function decideNames(
  definition: CustomResourceDefinition,
  others: readonly CustomResourceDefinition[],
  nowMs: number,
): Status {
  const wanted = definition.spec?.names ?? { kind: '', plural: '' };
  const group = definition.spec?.group;
  const rivals = others.filter(
    (rival) =>
      rival.spec?.group === group &&
      rival.metadata.name !== definition.metadata.name &&
      goesBefore(rival, definition),
  );
  const taken = takenNames(rivals);
  const before = definition.status?.acceptedNames;
  const conflicts: { readonly reason: string; readonly name: string }[] = [];
  const free = (name: string, names: ReadonlySet<string>, reason: string) => {
    if (!names.has(name)) return true;
    conflicts.push({ reason, name });
    return false;
  };
  const accepted: Names = { plural: before?.plural ?? '', kind: before?.kind ?? '' };
  if (free(wanted.plural, taken.resources, 'PluralConflict')) accepted.plural = wanted.plural;
  const singular = wanted.singular ?? wanted.kind.toLowerCase();
  if (free(singular, taken.resources, 'SingularConflict')) accepted.singular = singular;
  const shortNames = wanted.shortNames ?? [];
  if (shortNames.every((name) => free(name, taken.resources, 'ShortNamesConflict')) && shortNames.length > 0)
    accepted.shortNames = shortNames;
  if (free(wanted.kind, taken.kinds, 'KindConflict')) accepted.kind = wanted.kind;
  const listKind = wanted.listKind ?? `${wanted.kind}List`;
  if (free(listKind, taken.kinds, 'ListKindConflict')) accepted.listKind = listKind;
  if ((wanted.categories ?? []).length > 0) accepted.categories = wanted.categories ?? [];
  const last = conflicts.at(-1);
  const named: Condition =
    last === undefined
      ? { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }
      : {
          type: 'NamesAccepted',
          status: 'False',
          reason: last.reason,
          message: `${JSON.stringify(last.name)} is already in use`,
        };
  const changes = isTrue(definition, 'Established')
    ? [named]
    : [named, establishedCondition(definition, last === undefined)];
  const approval = approvalCondition(definition);
  if (approval !== undefined) changes.unshift(approval);
  const conditions = changes.reduce(
    (list, change) => withCondition(list, change, nowMs),
    definition.status?.conditions ?? [],
  );
  return {
    ...definition.status,
    storedVersions: definition.status?.storedVersions ?? [],
    conditions,
    acceptedNames: accepted,
  };
}

/** A definition whose objects cannot be converted is not served, until its caBundle is corrected. */
function establishedCondition({ spec }: CustomResourceDefinition, isNamed: boolean): Condition {
  const type = 'Established';
  if (!isNamed)
    return { type, status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  const { caBundle = '' } = spec?.conversion?.webhook?.clientConfig ?? {};
  if (caBundle !== '' && !isCaBundle(caBundle)) {
    const message = 'The conversion webhook CABundle is invalid';
    return { type, status: 'False', reason: 'InvalidCABundle', message };
  }
  const message = 'the initial names have been accepted';
  return { type, status: 'True', reason: 'InitialNamesAccepted', message };
}

/** Definitions with accepted names come first, then older ones. All apiservers use the same order. */
function goesBefore(definition: CustomResourceDefinition, other: CustomResourceDefinition): boolean {
  if (isTrue(definition, 'NamesAccepted') !== isTrue(other, 'NamesAccepted'))
    return isTrue(definition, 'NamesAccepted');
  const age = ({ metadata }: CustomResourceDefinition) =>
    `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return age(definition) < age(other);
}

function takenNames(rivals: readonly CustomResourceDefinition[]) {
  const resources = new Set<string>();
  const kinds = new Set<string>();
  for (const { status, spec } of rivals) {
    const names = (status?.acceptedNames?.plural ?? '') === '' ? spec?.names : status?.acceptedNames;
    if (names === undefined) continue;
    for (const name of [names.plural, names.singular ?? '', ...(names.shortNames ?? [])]) resources.add(name);
    for (const name of [names.kind, names.listKind ?? '']) kinds.add(name);
  }
  for (const names of [resources, kinds]) names.delete('');
  return { resources, kinds };
}
