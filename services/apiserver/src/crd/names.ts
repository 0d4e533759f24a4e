import { approvalCondition, type CustomResourceDefinition, isCaBundle, withCondition } from '@kubelab/api';

type Condition = NonNullable<NonNullable<CustomResourceDefinition['status']>['conditions']>[number];
type Status = NonNullable<CustomResourceDefinition['status']>;
type Names = Status['acceptedNames'];

export function hasTrueCondition(definition: CustomResourceDefinition, type: string): boolean {
  return (definition.status?.conditions ?? []).some(
    (condition) => condition.type === type && condition.status === 'True',
  );
}

/**
 * Decides which names a CRD gets and whether it is established, like the naming and establishing
 * controllers of apiextensions-apiserver. A name that another definition of the group uses is not accepted.
 * Without conflicts and with a valid caBundle, the definition is established, and it stays so.
 */
export function computeCrdStatus(
  definition: CustomResourceDefinition,
  allDefinitions: readonly CustomResourceDefinition[],
  nowMs: number,
): Status {
  const requestedNames = definition.spec?.names ?? { kind: '', plural: '' };
  const group = definition.spec?.group;
  const competingCrds = allDefinitions.filter(
    (competitor) => competitor.spec?.group === group && competitor.metadata.name !== definition.metadata.name,
  );
  const namesInUse = findTakenNames(definition, competingCrds);
  const conflicts: { readonly reason: string; readonly message: string }[] = [];
  const checkAvailable = (
    names: string | readonly string[],
    usedNames: ReadonlySet<string>,
    reason: string,
  ) => {
    const messages = [names]
      .flat()
      .filter((name) => usedNames.has(name))
      .map((name) => `"${name}" is already in use`);
    if (messages.length > 0)
      conflicts.push({
        reason,
        message: messages.length > 1 ? `[${messages.join(', ')}]` : messages.join(''),
      });
    return messages.length === 0;
  };
  const acceptedNames: Names = { plural: '', kind: '', ...definition.status?.acceptedNames };
  if (checkAvailable(requestedNames.plural, namesInUse.resources, 'PluralConflict'))
    acceptedNames.plural = requestedNames.plural;
  const singular = requestedNames.singular ?? requestedNames.kind.toLowerCase();
  if (checkAvailable(singular, namesInUse.resources, 'SingularConflict')) acceptedNames.singular = singular;
  if (checkAvailable(requestedNames.shortNames ?? [], namesInUse.resources, 'ShortNamesConflict'))
    acceptedNames.shortNames = requestedNames.shortNames;
  if (checkAvailable(requestedNames.kind, namesInUse.kinds, 'KindConflict'))
    acceptedNames.kind = requestedNames.kind;
  const listKind = requestedNames.listKind ?? `${requestedNames.kind}List`;
  if (checkAvailable(listKind, namesInUse.kinds, 'ListKindConflict')) acceptedNames.listKind = listKind;
  acceptedNames.categories = requestedNames.categories;
  const lastConflict = conflicts.at(-1);
  const namesCondition: Condition =
    lastConflict === undefined
      ? { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }
      : {
          type: 'NamesAccepted',
          status: 'False',
          ...lastConflict,
        };
  const newConditions = hasTrueCondition(definition, 'Established')
    ? [namesCondition]
    : [namesCondition, establishedCondition(definition, lastConflict === undefined)];
  const approval = approvalCondition(definition);
  if (approval !== undefined) newConditions.unshift(approval);
  const conditions = newConditions.reduce(
    (list, change) => withCondition(list, change, nowMs),
    definition.status?.conditions ?? [],
  );
  return {
    ...definition.status,
    storedVersions: definition.status?.storedVersions ?? [],
    conditions,
    acceptedNames,
  };
}

/** A CRD whose objects cannot be converted is not served, until its caBundle is corrected. */
function establishedCondition({ spec }: CustomResourceDefinition, namesAccepted: boolean): Condition {
  const type = 'Established';
  if (!namesAccepted)
    return { type, status: 'False', reason: 'NotAccepted', message: 'not all names are accepted' };
  const { caBundle = '' } = spec?.conversion?.webhook?.clientConfig ?? {};
  if (caBundle !== '' && !isCaBundle(caBundle)) {
    const message = 'The conversion webhook CABundle is invalid';
    return { type, status: 'False', reason: 'InvalidCABundle', message };
  }
  const message = 'the initial names have been accepted';
  return { type, status: 'True', reason: 'InitialNamesAccepted', message };
}

/** CRDs with accepted names come first, then older ones. All apiservers use the same order. */
function hasPrecedence(definition: CustomResourceDefinition, other: CustomResourceDefinition): boolean {
  if (hasTrueCondition(definition, 'NamesAccepted') !== hasTrueCondition(other, 'NamesAccepted'))
    return hasTrueCondition(definition, 'NamesAccepted');
  const sortKey = ({ metadata }: CustomResourceDefinition) =>
    `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return sortKey(definition) < sortKey(other);
}

/**
 * Returns the names that competing CRDs hold: their accepted names or, for a CRD that has precedence and no
 * status conditions yet, its requested names.
 */
function findTakenNames(
  definition: CustomResourceDefinition,
  competingCrds: readonly CustomResourceDefinition[],
) {
  const collectTakenNames = (selectNames: (names: Names) => (string | undefined)[]) => {
    const acceptedNames = selectNames(definition.status?.acceptedNames);
    const takenNames = competingCrds.flatMap((competitor) => {
      const competitorNames = selectNames(competitor.status?.acceptedNames);
      if (!hasPrecedence(competitor, definition))
        return competitorNames.filter((name) => !acceptedNames.includes(name));
      return competitor.status?.conditions?.length ? competitorNames : selectNames(competitor.spec.names);
    });
    return new Set(takenNames.flatMap((name) => name || []));
  };
  return {
    resources: collectTakenNames((names) => [names?.plural, names?.singular, ...(names?.shortNames ?? [])]),
    kinds: collectTakenNames((names) => [names?.kind, names?.listKind]),
  };
}
