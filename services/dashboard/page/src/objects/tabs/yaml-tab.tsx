import type { JsonObject } from '@kubelab/api/json';
import { yamlText } from '@kubelab/api/yaml-text';
import { useMemo, useState } from 'preact/hooks';
import { ApiError, createSampledTrace, fieldManager, requestJson } from '../../api.js';
import { link } from '../../router.js';
import { session } from '../../session.js';
import { type Draft, discardDraft, drafts, setDraft } from '../drafts.js';
import { objectLink } from '../links.js';
import { withoutManagedFields } from '../model/history.js';
import { pathOf } from '../model/kinds.js';
import type { ObjectRef } from '../model/object-ref.js';
import { versionOf } from '../model/seen-version.js';
import { PermittedButton } from '../permitted-button.js';
import { DiffText, YamlText } from '../text-views.js';

interface Props {
  readonly objectRef: ObjectRef;
  /** The latest state of the object. */
  readonly object: JsonObject;
  readonly isDeleted: boolean;
  readonly isRedacted: boolean;
}

/**
 * Shows the object and lets the user edit it. The changes are first sent with dryRun, to show their result.
 */
export function YamlTab(props: Props) {
  const { objectRef, object, isDeleted, isRedacted } = props;
  const { kind, namespace, name } = objectRef;
  const [showsManagedFields, setShowsManagedFields] = useState(false);
  const [appliedTraceId, setAppliedTraceId] = useState<string | undefined>(undefined);
  const text = useMemo(
    () => yamlText(showsManagedFields ? object : withoutManagedFields(object)),
    [object, showsManagedFields],
  );
  const draftLink = objectLink(kind, namespace, name);
  const draft = drafts.value.get(draftLink);
  const startEditing = () => {
    const title = `${kind.kind} ${namespace === '' ? name : `${namespace}/${name}`}`;
    const initialText = editableYaml(object);
    setAppliedTraceId(undefined);
    setDraft({ link: draftLink, title, base: object, initialText, text: initialText });
  };
  if (draft !== undefined)
    return <Editor {...props} draft={draft} onStartOver={startEditing} onApplied={setAppliedTraceId} />;
  return (
    <>
      <div class="o-bar">
        {kind.verbs.includes('update') ? (
          <PermittedButton
            permission={{ verbs: ['update'], group: kind.group, resource: kind.resource, namespace, name }}
            class="button"
            disabled={isDeleted || isRedacted}
            onClick={startEditing}
          >
            Edit
          </PermittedButton>
        ) : null}
        <button
          type="button"
          class="button button-quiet"
          onClick={() => void navigator.clipboard.writeText(text)}
        >
          Copy
        </button>
        <label class="o-inline o-check">
          <input
            type="checkbox"
            checked={showsManagedFields}
            onChange={(event) => setShowsManagedFields(event.currentTarget.checked)}
          />
          <span>managedFields</span>
        </label>
        {appliedTraceId === undefined ? null : (
          <p class="o-applied" role="status">
            Applied.{' '}
            {session.value?.operator === true ? (
              <a href={link('/traces', appliedTraceId)}>View the trace</a>
            ) : null}
          </p>
        )}
      </div>
      {isRedacted ? (
        <p class="o-note">This copy comes from history-0, which hides some values, so it cannot be edited.</p>
      ) : null}
      <YamlText text={text} />
    </>
  );
}

type SaveResult =
  | { readonly kind: 'none' }
  | { readonly kind: 'checked'; readonly text: string; readonly dryRunResult: JsonObject }
  | { readonly kind: 'conflict'; readonly message: string }
  | { readonly kind: 'refused'; readonly message: string };

interface EditorProps extends Props {
  readonly draft: Draft;
  readonly onStartOver: () => void;
  readonly onApplied: (traceId: string) => void;
}

/** Replaces the version `base` of the object with the text. Returns the result and the ID of its trace. */
async function replaceObject(
  objectRef: ObjectRef,
  { base, text }: Pick<Draft, 'base' | 'text'>,
  isDryRun: boolean,
): Promise<{ readonly result: JsonObject; readonly traceId: string }> {
  // The YAML parser is large, and only the editor needs it.
  const { parseEditedObject } = await import('../model/edited-object.js');
  const { traceparent, traceId } = createSampledTrace();
  const result = await requestJson<JsonObject>(pathOf(objectRef.kind, objectRef), {
    method: 'PUT',
    body: yamlText(parseEditedObject(text, versionOf(base))),
    contentType: 'application/yaml',
    query: { fieldManager, fieldValidation: 'Strict', dryRun: isDryRun ? 'All' : undefined },
    ...(isDryRun ? {} : { traceparent }),
  });
  return { result, traceId };
}

function Editor(props: EditorProps) {
  const { objectRef, draft, object } = props;
  const [saveResult, setSaveResult] = useState<SaveResult>({ kind: 'none' });
  const [isBusy, setBusy] = useState(false);
  const submit = async ({ isDryRun = false, base = draft.base } = {}) => {
    setBusy(true);
    try {
      const { result, traceId } = await replaceObject(objectRef, { base, text: draft.text }, isDryRun);
      if (isDryRun) return setSaveResult({ kind: 'checked', text: draft.text, dryRunResult: result });
      // The user may have typed on while the request was pending.
      const latestDraft = drafts.peek().get(draft.link) ?? draft;
      if (latestDraft.text === draft.text) discardDraft(draft.link);
      else setDraft({ ...latestDraft, base: result, initialText: draft.text });
      props.onApplied(traceId);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isConflict = error instanceof ApiError && error.code === 409;
      setSaveResult({ kind: isConflict ? 'conflict' : 'refused', message: error.message });
    } finally {
      setBusy(false);
    }
  };
  const startOver = () => {
    setSaveResult({ kind: 'none' });
    props.onStartOver();
  };
  const hasPassedDryRun = saveResult.kind === 'checked' && saveResult.text === draft.text;
  return (
    <div class="o-editor">
      <div class="o-bar">
        <button
          type="button"
          class="button"
          disabled={isBusy}
          onClick={() => void submit({ isDryRun: true })}
        >
          Check
        </button>
        <button
          type="button"
          class="button button-primary"
          disabled={isBusy || !hasPassedDryRun}
          title={hasPassedDryRun ? '' : 'Check the change before you apply it'}
          onClick={() => void submit()}
        >
          Apply
        </button>
        <button type="button" class="button button-quiet" onClick={() => discardDraft(draft.link)}>
          Discard
        </button>
      </div>
      <div class="o-edit-columns">
        <textarea
          class="o-textarea mono"
          aria-label="The object as YAML, to be changed"
          spellcheck={false}
          autocomplete="off"
          wrap="off"
          value={draft.text}
          onInput={(event) => setDraft({ ...draft, text: event.currentTarget.value })}
        />
        <div class="o-answer" aria-live="polite">
          {saveResult.kind === 'none' ? (
            <p class="o-note">
              “Check” shows how the apiserver would change the object, without storing anything.
            </p>
          ) : null}
          {saveResult.kind === 'checked' ? (
            <>
              <p class="o-note">
                {hasPassedDryRun
                  ? 'The apiserver accepts the change. The difference:'
                  : 'You edited the YAML after the last check. Check it again.'}
              </p>
              <DiffText before={editableYaml(draft.base)} after={editableYaml(saveResult.dryRunResult)} />
            </>
          ) : null}
          {saveResult.kind === 'refused' ? (
            <p class="o-error" role="alert">
              {saveResult.message}
            </p>
          ) : null}
          {saveResult.kind === 'conflict' ? (
            <Conflict
              base={draft.base}
              latestObject={object}
              message={saveResult.message}
              isDisabled={isBusy || props.isRedacted || props.isDeleted}
              onStartOver={startOver}
              onOverwrite={() => void submit({ base: object })}
            />
          ) : null}
        </div>
      </div>
    </div>
  );
}

/** Shown after a 409 Conflict. Lets the user discard the edit or overwrite the concurrent change. */
function Conflict(props: {
  readonly base: JsonObject;
  readonly latestObject: JsonObject;
  readonly message: string;
  readonly isDisabled: boolean;
  readonly onStartOver: () => void;
  readonly onOverwrite: () => void;
}) {
  return (
    <>
      <p class="o-error" role="alert">
        The object changed while you edited it. {props.message}
      </p>
      <p class="o-note">Changes by others since you started:</p>
      <DiffText before={editableYaml(props.base)} after={editableYaml(props.latestObject)} />
      <div class="o-bar">
        <button type="button" class="button" disabled={props.isDisabled} onClick={props.onStartOver}>
          Discard mine and start from theirs
        </button>
        <button type="button" class="button" disabled={props.isDisabled} onClick={props.onOverwrite}>
          Keep mine and overwrite theirs
        </button>
      </div>
    </>
  );
}

function editableYaml(object: JsonObject): string {
  return yamlText(withoutManagedFields(object));
}
