import { useEffect, useState } from 'preact/hooks';
import { storedList } from '../ui/stored-list.js';
import { CodeField } from './code-field.js';
import { runCommand, runningCommand } from './shell.js';
import { getCluster, showErrorOnFailure } from './state.js';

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

/** Valid file names. They need no quotes in a command. */
const fileNamePattern = /^\w[\w./-]*$/;

/** Three strings: the file name, the current text, and the text when it was last opened or saved. */
const draft = storedList(sessionStorage, 'kubelab-draft');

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

/** Unsaved text of `kubectl edit` and the like. Kept outside the component to survive a change of pane. */
const unsavedEdits = new WeakMap<object, string>();

function CommandEditor(props: {
  readonly id: number;
  readonly line: string;
  readonly edit: { readonly text: string };
}) {
  const [text, setText] = useState(unsavedEdits.get(props.edit) ?? props.edit.text);
  const updateText = (newText: string) => {
    unsavedEdits.set(props.edit, newText);
    setText(newText);
  };
  const finishEdit = (result: string | null) => showErrorOnFailure(getCluster().finishEdit(props.id, result));
  return (
    <>
      <div class="editor-bar">
        <code class="editor-title">{props.line}</code>
        <button type="button" class="button" onClick={() => finishEdit(null)}>
          Cancel
        </button>
        <button type="button" class="button button-primary" title="Ctrl+S" onClick={() => finishEdit(text)}>
          Save and close
        </button>
      </div>
      <CodeField text={text} onText={updateText} onSave={() => finishEdit(text)} />
    </>
  );
}

function FileEditor() {
  const [name = 'hello.yaml', text = exampleManifest, savedText = exampleManifest] = draft.value;
  const [files, setFiles] = useState<ReadonlyMap<string, string>>(new Map());
  const loadFiles = async () =>
    setFiles(new Map((await getCluster().files()).map((file) => [file.name, file.text])));
  useEffect(() => showErrorOnFailure(loadFiles()), []);
  const isSaved = files.get(name) === text;
  const save = async () => {
    if (!fileNamePattern.test(name))
      throw new Error('A file name may contain only letters, digits and . / - _');
    if (!isSaved) await getCluster().saveFile(name, text);
    draft.value = [name, text, text];
    await loadFiles();
  };
  const apply = async () => {
    await save();
    runCommand(`kubectl apply -f ${name}`);
  };
  const openSelectedFile = (fileSelect: HTMLSelectElement) => {
    const content = files.get(fileSelect.value) ?? '';
    if (text === savedText || confirm(`Discard the changes to ${name}?`))
      draft.value = [fileSelect.value, content, content];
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
          onInput={(event) => (draft.value = [event.currentTarget.value, text, savedText])}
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
      <CodeField
        text={text}
        onText={(newText) => (draft.value = [name, newText, savedText])}
        onSave={() => showErrorOnFailure(save())}
      />
    </>
  );
}
