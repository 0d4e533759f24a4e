import { labelValueDetails } from '@kubelab/api';
import { keyAndValue } from '../arguments.js';
import { KubectlError } from '../contract.js';
import { type Found, type Session, type Verb, writeFlags } from '../session.js';
import { chosenObjects, listFlags, objectsAndChanges, targetFlags } from '../targets.js';

/** A key with its new value. null removes the key. */
type Change = readonly [key: string, value: string | null];

const usage = 'TYPE NAME (KEY=VALUE | KEY-)... [--overwrite]';
const flags = ['--overwrite', ...targetFlags, ...listFlags, ...writeFlags];

export const label: Verb = {
  name: 'label',
  usage,
  flags,
  async run(session) {
    const { words, changes } = parseChanges(session, 'label');
    for (const [key, value] of changes) {
      const details = labelValueDetails(value ?? '');
      if (details.length > 0)
        throw new KubectlError(`invalid label value: "${key}=${value}": ${details.join('; ')}`);
    }
    await session.each(await chosenObjects(session, words), async (found) => {
      const old = new Map(Object.entries(found.object.metadata.labels ?? {}));
      const taken = conflictingKey(session, old, changes);
      if (taken !== undefined)
        throw new KubectlError(
          `'${taken}' already has a value (${old.get(taken)}), and --overwrite is false`,
        );
      for (const [key, value] of changes)
        if (value === null && !old.has(key)) session.print(`label "${key}" not found.`);
      const effective = changes.filter(([key, value]) => value !== (old.get(key) ?? null));
      if (effective.length === 0) return session.report(found, 'not labeled');
      const outcome = effective.every(([, value]) => value === null) ? 'unlabeled' : 'labeled';
      session.report(await patchMetadata(session, found, 'labels', effective), outcome);
    });
  },
};

export const annotate: Verb = {
  name: 'annotate',
  usage,
  flags,
  async run(session) {
    const { words, changes } = parseChanges(session, 'annotation');
    await session.each(await chosenObjects(session, words), async (found) => {
      const old = new Map(Object.entries(found.object.metadata.annotations ?? {}));
      // change-cause may be replaced without --overwrite, because each rollout sets it anew.
      const taken = conflictingKey(
        session,
        old,
        changes.filter(([key]) => key !== 'kubernetes.io/change-cause'),
      );
      if (taken !== undefined)
        throw new KubectlError(
          `--overwrite is false but found the following declared annotation(s): '${taken}' already has a value (${old.get(taken)})`,
        );
      session.report(await patchMetadata(session, found, 'annotations', changes), 'annotated');
    });
  },
};

function parseChanges({ args }: Session, what: string): { words: string[]; changes: Change[] } {
  const [words, texts] = objectsAndChanges(args.words);
  if (texts.length === 0) throw new KubectlError(`at least one ${what} update is required`);
  return {
    words,
    changes: texts.map((text) => (text.includes('=') ? keyAndValue(text, what) : [text.slice(0, -1), null])),
  };
}

/** Returns a key that already has another value, unless `--overwrite` allows replacing it. */
function conflictingKey({ args }: Session, old: ReadonlyMap<string, string>, changes: readonly Change[]) {
  if (args.has('overwrite')) return undefined;
  return changes.find(([key, value]) => value !== null && (old.get(key) ?? value) !== value)?.[0];
}

function patchMetadata(
  session: Session,
  found: Found,
  field: string,
  changes: readonly Change[],
): Promise<Found> {
  return session.patch(found, 'merge', { metadata: { [field]: Object.fromEntries(changes) } });
}
