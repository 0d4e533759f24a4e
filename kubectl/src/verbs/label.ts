import { deepEqual, jsonText, labelValueDetails } from '@kubelab/api';
import { splitKeyValue } from '../arguments.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { formatPairs as sortedPairs } from '../describe/layout.js';
import { type ObjectWithKind, type Session, type Verb, writeFlags } from '../session.js';
import {
  listFlags,
  readSelectedObjects,
  refuseAllWithSelector,
  splitObjectsAndChanges,
  targetFlags,
} from '../targets.js';

/** A key with its new value. null removes the key. */
type Change = readonly [key: string, value: string | null];

const usage = 'TYPE NAME (KEY=VALUE | KEY-)... [--overwrite]';
const flags = ['--overwrite', ...targetFlags, ...listFlags, ...writeFlags];

export const label: Verb = {
  name: 'label',
  usage,
  flags: [...flags, '--list'],
  async run(session) {
    if (session.args.isEnabled('list')) return listLabels(session);
    const { words: objectArgs, changes } = parseChanges(session, 'label');
    for (const [key, value] of changes) {
      if (value?.includes('=')) throw new KubectlError(`invalid label spec: ${key}=${value}`);
      const validationErrors = labelValueDetails(value ?? '');
      if (validationErrors.length > 0)
        throw new KubectlError(`invalid label value: "${key}=${value}": ${validationErrors.join(';')}`);
    }
    await session.tryEach(await readSelectedObjects(session, { objectArgs }), async (target) => {
      const currentValues = new Map(Object.entries(target.object.metadata.labels ?? {}));
      const overwriteConflicts = describeConflicts(session, currentValues, changes).map(
        (text) => new KubectlError(`${text}, and --overwrite is false`),
      );
      for (const [key, value] of changes)
        if (value === null && !currentValues.has(key) && session.dryRun !== 'client')
          session.print(`label "${key}" not found.`);
      if (overwriteConflicts.length > 0) return session.errors.push(...overwriteConflicts);
      await patchMetadata(session, target, 'labels', changes);
      const pairs = [...new Map<string, string | null>([...currentValues, ...changes])];
      const labels = Object.fromEntries(
        pairs.flatMap(([key, value]) => (value === null ? [] : [[key, value]])),
      );
      // kubectl prints its local copy, and reports `unlabeled` if the JSON got shorter.
      const object = { ...target.object, metadata: { ...target.object.metadata, labels } };
      const isShorter =
        !session.args.isEnabled('overwrite') && jsonText(object).length < jsonText(target.object).length;
      return session.report(
        { ...target, object },
        deepEqual(object, target.object) ? 'not labeled' : isShorter ? 'unlabeled' : 'labeled',
      );
    });
  },
};

export const annotate: Verb = {
  name: 'annotate',
  usage,
  flags,
  async run(session) {
    const { words: objectArgs, changes } = parseChanges(session, 'annotation');
    await session.tryEach(await readSelectedObjects(session, { objectArgs }), async (target) => {
      const currentValues = new Map(Object.entries(target.object.metadata.annotations ?? {}));
      // change-cause may be replaced without --overwrite, because each rollout sets it again.
      const overwriteConflicts = describeConflicts(
        session,
        currentValues,
        changes.filter(([key]) => key !== 'kubernetes.io/change-cause'),
      );
      if (overwriteConflicts.length > 0)
        throw new KubectlError(
          `--overwrite is false but found the following declared annotation(s): ${overwriteConflicts.join('; ')}`,
        );
      session.report(await patchMetadata(session, target, 'annotations', changes), 'annotated');
    });
  },
};

async function listLabels(session: Session): Promise<void> {
  const [words, changes] = splitObjectsAndChanges(session.args.positionals, 'label');
  const isSingleObject = words.join('/').split('/').length === 2;
  if (changes.length > 0 || session.printer || !isSingleObject)
    throw new UnsupportedUsageError('--list, except alone for one named object');
  for (const { object } of await readSelectedObjects(session))
    for (const line of sortedPairs(object.metadata.labels)) session.print(line);
}

function parseChanges(session: Session, metadataKind: string): { words: string[]; changes: Change[] } {
  const [words, changeArgs] = splitObjectsAndChanges(session.args.positionals, metadataKind);
  refuseAllWithSelector(session);
  if (changeArgs.length === 0) throw new KubectlError(`at least one ${metadataKind} update is required`);
  const newValues = new Map(
    changeArgs.filter((text) => text.includes('=')).map((text) => splitKeyValue(text, metadataKind)),
  );
  const removedKeys = changeArgs.filter((text) => !text.includes('=')).map((text) => text.slice(0, -1));
  const setAndRemovedKeys = removedKeys.filter((key) => newValues.has(key)).join(', ');
  if (setAndRemovedKeys !== '')
    throw new KubectlError(
      metadataKind === 'label'
        ? 'can not both modify and remove a label in the same command'
        : `can not both modify and remove the following annotation(s) in the same command: ${setAndRemovedKeys}`,
    );
  return { words, changes: [...newValues, ...removedKeys.map((key): Change => [key, null])] };
}

/** Names the keys that already have another value, unless `--overwrite` allows replacing it. */
function describeConflicts(
  { args }: Session,
  currentValues: ReadonlyMap<string, string>,
  changes: readonly Change[],
): string[] {
  return changes
    .filter(
      ([key, value]) =>
        !args.isEnabled('overwrite') && value !== null && (currentValues.get(key) ?? value) !== value,
    )
    .map(([key]) => `'${key}' already has a value (${currentValues.get(key)})`);
}

function patchMetadata(
  session: Session,
  target: ObjectWithKind,
  field: string,
  changes: readonly Change[],
): Promise<ObjectWithKind> {
  return session.patch(target, 'merge', { metadata: { [field]: Object.fromEntries(changes) } });
}
