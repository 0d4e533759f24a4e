import { computed } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { ask } from '../tab/question.js';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';
import { guardUnload } from '../ui/unload-guard.js';
import { CodeField } from './code-field.js';
import {
  askToDiscard,
  clearEditedText,
  discardEdit,
  type Edit,
  editedText,
  setEditedText,
} from './command-draft.js';
import {
  type Draft,
  draftOf,
  type FileTexts,
  findConflict,
  hasChanges,
  refreshDraft,
} from './model/draft.js';
import { runCommand, runningCommand } from './shell.js';
import { getCluster, showErrorOnFailure, workbenchError } from './state.js';

const exampleManifest = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
spec:
  replicas: 2
  selector:
    matchLabels:
      app: hello
  template:
    metadata:
      labels:
        app: hello
    spec:
      containers:
        - name: web
          image: nginx
`;

/** Commands and background jobs can change a file at any time. */
const refreshEveryMs = 1_000;

const storedDraft = storedList(tabStorage, 'kubelab-draft');
const draft = computed((): Draft => {
  const [name = 'hello.yaml', text = exampleManifest, baseText = exampleManifest, baseName = name] =
    storedDraft.value;
  return { name, text, base: { name: baseName, text: baseText } };
});

function updateDraft(changes: Partial<Draft>): void {
  const { name, text, base } = { ...draft.peek(), ...changes };
  storedDraft.value = [name, text, base.text, base.name];
}

guardUnload(() => hasChanges(draft.peek()));

async function readFiles(): Promise<FileTexts> {
  return new Map((await getCluster().files()).map(({ name, text }) => [name, text]));
}

async function mayOverwrite(newFile: Draft, files: FileTexts): Promise<boolean> {
  const conflict = findConflict(newFile, files);
  if (conflict === undefined) return true;
  const reason =
    conflict === 'exists' ? 'A file with this name exists' : 'The file has changed since you opened it';
  return ask({
    title: `Overwrite ${newFile.name}?`,
    text: `${reason}. Its text will be replaced with yours.`,
    actionLabel: 'Overwrite',
  });
}

/**
 * The editor pane. While a command such as `kubectl edit` is waiting for an editor, shows that command's
 * text. Otherwise edits the files of the in-browser shell.
 */
export function Editor() {
  const command = runningCommand.value;
  return command?.edit === undefined ? (
    <FileEditor />
  ) : (
    <CommandEditor key={command.edit} id={command.id} line={command.line} edit={command.edit} />
  );
}

function CommandEditor({
  id,
  line,
  edit,
}: {
  readonly id: number;
  readonly line: string;
  readonly edit: Edit;
}) {
  const text = editedText(edit);
  const cancel = async () => {
    if (await discardEdit(edit)) await getCluster().finishEdit(id, null);
  };
  const save = async () => {
    if (!(await mayOverwrite({ name: edit.name, text, base: edit }, await readFiles()))) return;
    await getCluster().finishEdit(id, text);
    clearEditedText();
  };
  return (
    <>
      <div class="editor-bar">
        <code class="editor-title">{line}</code>
        <button type="button" class="button" onClick={() => showErrorOnFailure(cancel())}>
          Cancel
        </button>
        <button
          type="button"
          class="button button-primary"
          title="Ctrl+S"
          onClick={() => showErrorOnFailure(save())}
        >
          Save and close
        </button>
      </div>
      <CodeField
        text={text}
        onText={(newText) => setEditedText(edit, newText)}
        onSave={() => showErrorOnFailure(save())}
      />
    </>
  );
}

/** Returns the user's files, and a function that reads them again. Keeps the draft up to date with them. */
function useFiles(): [FileTexts, () => Promise<FileTexts>] {
  const [files, setFiles] = useState<FileTexts>(new Map());
  const refresh = async () => {
    const newFiles = await readFiles();
    setFiles(newFiles);
    const newDraft = refreshDraft(draft.peek(), newFiles);
    if (newDraft !== draft.peek()) updateDraft(newDraft);
    return newFiles;
  };
  useEffect(() => {
    // The call fails only if the cluster has failed or is rewound, which closes the editor.
    const poll = () => void Promise.allSettled([refresh()]);
    const timer = setInterval(poll, refreshEveryMs);
    poll();
    return () => clearInterval(timer);
  }, []);
  return [files, refresh];
}

/** Returns false if the user declines to overwrite a file. */
async function saveDraft(files: FileTexts): Promise<boolean> {
  const { name, text, base } = draft.peek();
  if (!(await mayOverwrite({ name, text, base }, files))) return false;
  if (files.get(name) !== text) await getCluster().saveFile({ name, text }, files.get(name) ?? null);
  updateDraft({ base: { name, text } });
  workbenchError.value = '';
  return true;
}

async function openFile(name: string): Promise<void> {
  if (hasChanges(draft.peek()) && !(await askToDiscard(draft.peek().name))) return;
  const text = (await readFiles()).get(name);
  if (text === undefined) throw new Error(`${name} no longer exists.`);
  updateDraft(draftOf(name, text));
}

function FileEditor() {
  const { name, text } = draft.value;
  const [files, refreshFiles] = useFiles();
  const isSaved = files.get(name) === text;
  const save = async () => {
    const wasSaved = await saveDraft(await refreshFiles());
    await refreshFiles();
    return wasSaved;
  };
  const apply = async () => {
    if (await save()) runCommand(`kubectl apply -f ${draft.peek().base.name}`);
  };
  const openSelectedFile = (fileSelect: HTMLSelectElement) => {
    showErrorOnFailure(openFile(fileSelect.value));
    fileSelect.value = '';
  };
  return (
    <>
      <div class="editor-bar">
        <select
          class="input"
          aria-label="Open a file"
          disabled={files.size === 0}
          onChange={(event) => openSelectedFile(event.currentTarget)}
        >
          <option value="">Open …</option>
          {[...files.keys()].map((file) => (
            <option key={file}>{file}</option>
          ))}
        </select>
        <input
          class="input mono editor-title"
          aria-label="Name of the file"
          spellcheck={false}
          autocapitalize="off"
          value={name}
          onInput={(event) => updateDraft({ name: event.currentTarget.value })}
        />
        <button
          type="button"
          class="button"
          title="Ctrl+S"
          disabled={isSaved}
          onClick={() => showErrorOnFailure(save())}
        >
          {isSaved ? 'Saved' : 'Save'}
        </button>
        <button
          type="button"
          class="button button-primary"
          title="Save, and run kubectl apply"
          onClick={() => showErrorOnFailure(apply())}
        >
          Apply
        </button>
      </div>
      {findConflict(draft.value, files) === 'changed' ? (
        <p class="tab-banner" role="status">
          <span>{name} has changed since you opened it.</span>
          <button
            type="button"
            class="button button-small"
            onClick={() => showErrorOnFailure(openFile(name))}
          >
            Load the file
          </button>
        </p>
      ) : null}
      <CodeField
        text={text}
        onText={(newText) => updateDraft({ text: newText })}
        onSave={() => showErrorOnFailure(save())}
      />
    </>
  );
}
