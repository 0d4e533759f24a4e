import { isObject, type JsonObject } from '@kubelab/api/json';
import { yamlText } from '@kubelab/api/yaml-text';
import { useMemo, useState } from 'preact/hooks';
import { ApiError, createSampledTrace, requestJson } from '../../api.js';
import { link } from '../../router.js';
import { withoutManagedFields } from '../model/history.js';
import { pathOf } from '../model/kinds.js';
import type { ObjectRef } from '../model/object-ref.js';
import { DiffText, YamlText } from '../text-views.js';

interface Edit {
  /**
   * The object at the beginning of the edit. The apiserver rejects the edit if the
   * object has changed since then.
   */
  readonly base: JsonObject;
  readonly text: string;
}

/**
 * Shows the object and lets the user edit it. The changes are first sent with dryRun, to show their result.
 */
export function YamlTab(props: {
  readonly objectRef: ObjectRef;
  readonly object: JsonObject;
  readonly isDeleted: boolean;
}) {
  const { objectRef, object, isDeleted } = props;
  const [showsManagedFields, setShowsManagedFields] = useState(false);
  const [edit, setEdit] = useState<Edit | undefined>(undefined);
  const [appliedTraceId, setAppliedTraceId] = useState<string | undefined>(undefined);
  const text = useMemo(
    () => yamlText(showsManagedFields ? object : withoutManagedFields(object)),
    [object, showsManagedFields],
  );
  const startEditing = () => {
    setAppliedTraceId(undefined);
    setEdit({ base: object, text: yamlText(withoutManagedFields(object)) });
  };
  if (edit !== undefined)
    return (
      <Editor
        objectRef={objectRef}
        edit={edit}
        latestObject={object}
        onTextChange={(newText) => setEdit({ ...edit, text: newText })}
        onReplaceEdit={setEdit}
        onClose={(traceId) => {
          setEdit(undefined);
          setAppliedTraceId(traceId);
        }}
      />
    );
  return (
    <>
      <div class="o-bar">
        {objectRef.kind.verbs.includes('update') ? (
          <button type="button" class="button" disabled={isDeleted} onClick={startEditing}>
            Edit
          </button>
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
            Applied. <a href={link('/traces', appliedTraceId)}>View the trace</a>
          </p>
        )}
      </div>
      <YamlText text={text} />
    </>
  );
}

type SaveResult =
  | { readonly kind: 'none' }
  | { readonly kind: 'checked'; readonly text: string; readonly dryRunResult: JsonObject }
  | { readonly kind: 'conflict'; readonly message: string }
  | { readonly kind: 'refused'; readonly message: string };

function Editor(props: {
  readonly objectRef: ObjectRef;
  readonly edit: Edit;
  readonly latestObject: JsonObject;
  readonly onTextChange: (text: string) => void;
  readonly onReplaceEdit: (edit: Edit) => void;
  readonly onClose: (traceId: string | undefined) => void;
}) {
  const { objectRef, edit, latestObject } = props;
  const [saveResult, setSaveResult] = useState<SaveResult>({ kind: 'none' });
  const [isBusy, setBusy] = useState(false);
  const submitEdit = async (dryRun: boolean) => {
    setBusy(true);
    const trace = createSampledTrace();
    try {
      const dryRunResult = await requestJson<JsonObject>(pathOf(objectRef.kind, objectRef), {
        method: 'PUT',
        body: edit.text,
        contentType: 'application/yaml',
        query: {
          fieldManager: 'kubelab-dashboard',
          fieldValidation: 'Strict',
          ...(dryRun ? { dryRun: 'All' } : {}),
        },
        ...(dryRun ? {} : { traceparent: trace.traceparent }),
      });
      if (dryRun) setSaveResult({ kind: 'checked', text: edit.text, dryRunResult });
      else props.onClose(trace.traceId);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isConflict = error instanceof ApiError && error.code === 409;
      setSaveResult({ kind: isConflict ? 'conflict' : 'refused', message: error.message });
    } finally {
      setBusy(false);
    }
  };
  const hasPassedDryRun = saveResult.kind === 'checked' && saveResult.text === edit.text;
  return (
    <div class="o-editor">
      <div class="o-bar">
        <button type="button" class="button" disabled={isBusy} onClick={() => void submitEdit(true)}>
          Check
        </button>
        <button
          type="button"
          class="button button-primary"
          disabled={isBusy || !hasPassedDryRun}
          title={hasPassedDryRun ? '' : 'Check the change before you apply it'}
          onClick={() => void submitEdit(false)}
        >
          Apply
        </button>
        <button type="button" class="button button-quiet" onClick={() => props.onClose(undefined)}>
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
          value={edit.text}
          onInput={(event) => props.onTextChange(event.currentTarget.value)}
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
              <DiffText before={yamlForDiff(latestObject)} after={yamlForDiff(saveResult.dryRunResult)} />
            </>
          ) : null}
          {saveResult.kind === 'refused' ? (
            <p class="o-error" role="alert">
              {saveResult.message}
            </p>
          ) : null}
          {saveResult.kind === 'conflict' ? <Conflict {...props} message={saveResult.message} /> : null}
        </div>
      </div>
    </div>
  );
}

/** Shown after a 409 Conflict. Lets the user discard the edit or overwrite the concurrent change. */
function Conflict(props: {
  readonly edit: Edit;
  readonly latestObject: JsonObject;
  readonly message: string;
  readonly onReplaceEdit: (edit: Edit) => void;
}) {
  const { edit, latestObject, message } = props;
  const resourceVersionOf = (object: JsonObject) =>
    String(isObject(object.metadata) ? object.metadata.resourceVersion : '');
  const rebasedYaml = edit.text.replace(
    /^( {2}resourceVersion: ).*$/m,
    (_line, prefix: string) => `${prefix}"${resourceVersionOf(latestObject)}"`,
  );
  return (
    <>
      <p class="o-error" role="alert">
        The object changed while you edited it. {message}
      </p>
      <p class="o-note">Changes by others since you started:</p>
      <DiffText before={yamlForDiff(edit.base)} after={yamlForDiff(latestObject)} />
      <div class="o-bar">
        <button
          type="button"
          class="button"
          onClick={() =>
            props.onReplaceEdit({ base: latestObject, text: yamlText(withoutManagedFields(latestObject)) })
          }
        >
          Discard mine and start from theirs
        </button>
        <button
          type="button"
          class="button"
          onClick={() => props.onReplaceEdit({ base: latestObject, text: rebasedYaml })}
        >
          Keep mine and overwrite theirs
        </button>
      </div>
    </>
  );
}

function yamlForDiff(object: JsonObject): string {
  return yamlText(withoutManagedFields(object));
}
