// The dialogs of the in-browser cluster: rewind, share a link, start over and about.

import { messageOf } from '@kubelab/world/helpers';
import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { firstPage } from '../learn/open-guide.js';
import { stopwatchText } from '../model/format.js';
import { navigate } from '../router.js';
import type { ShareLink as Link } from '../tab/browser-cluster.js';
import { copyText } from '../ui/clipboard.js';
import { SavedRuns } from './saved-runs.js';
import { SimulationNotice } from './simulation-notice.js';
import { getCluster, showErrorOnFailure } from './state.js';

const dialogs = {
  rewind: { title: 'Rewind', Content: Rewind },
  link: { title: 'A link to this moment', Content: ShareLink },
  startOver: { title: 'Start over', Content: StartOver },
  about: { title: 'This cluster runs in your browser tab', Content: About },
};

export const activeDialog = signal<keyof typeof dialogs | undefined>(undefined);

export function Dialog() {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => element.current?.showModal(), [activeDialog.value]);
  if (activeDialog.value === undefined) return null;
  const { title, Content } = dialogs[activeDialog.value];
  const close = () => {
    element.current?.close();
    activeDialog.value = undefined;
  };
  return (
    <dialog class="card tab-dialog prose" aria-label={title} ref={element} onCancel={close}>
      <header>
        <h2>{title}</h2>
        <button type="button" class="button button-quiet" aria-label="Close" onClick={close}>
          ✕
        </button>
      </header>
      <Content />
    </dialog>
  );
}

function Rewind() {
  const [{ readyAtMs, elapsedMs }] = useState(getCluster().time.peek());
  const userActions = getCluster().inputs.value;
  const [toMs, setToMs] = useState(userActions.findLast(({ isFollowUp }) => !isFollowUp)?.atMs ?? readyAtMs);
  return (
    <>
      <p>Go back and try something else. Choose a time, or the first action to undo.</p>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={stopwatchText(toMs)}
        min={readyAtMs}
        max={elapsedMs}
        step="any"
        value={toMs}
        onInput={(event) => setToMs(event.currentTarget.valueAsNumber)}
      />
      <ol class="rewind-inputs">
        {userActions.toReversed().map(({ atMs, label }, index) => (
          <li key={index}>
            <button type="button" aria-pressed={atMs >= toMs} title={label} onClick={() => setToMs(atMs)}>
              <span class="number muted">{stopwatchText(atMs)}</span> <code>{label}</code>
            </button>
          </li>
        ))}
      </ol>
      <button
        type="button"
        class="button button-primary"
        onClick={() => showErrorOnFailure(getCluster().rewind(toMs))}
      >
        Rewind to {stopwatchText(toMs)}
      </button>
    </>
  );
}

function ShareLink() {
  const [link, setLink] = useState<Link>();
  const [error, setError] = useState('');
  const [isAgreed, setAgreed] = useState(false);
  useEffect(() => {
    getCluster()
      .createShareLink()
      .then(setLink, (failure: unknown) => setError(messageOf(failure)));
  }, []);
  if (link === undefined) return <p role="status">{error}</p>;
  if (isAgreed || link.secretInputs.length === 0) return <CopiedLink url={link.url} />;
  return (
    <>
      <p class="callout callout-warn" role="alert">
        <strong>Make a link that contains a Secret?</strong> Anyone with the link can read what you entered:
      </p>
      <ul class="secret-inputs">
        {link.secretInputs.map((label, index) => (
          <li key={index}>
            <code>{label}</code>
          </li>
        ))}
      </ul>
      <p>To share the cluster without the Secret, first rewind to before you entered it.</p>
      <p class="tab-dialog-buttons">
        <button type="button" class="button" onClick={() => (activeDialog.value = undefined)}>
          Cancel
        </button>
        <button type="button" class="button button-primary button-danger" onClick={() => setAgreed(true)}>
          Make the link
        </button>
      </p>
    </>
  );
}

function CopiedLink({ url }: { readonly url: string }) {
  const [statusMessage, setStatusMessage] = useState('');
  useEffect(() => {
    const copyLink = async () =>
      setStatusMessage((await copyText(url)) ? 'The link is copied.' : 'Copy the link from this field.');
    showErrorOnFailure(copyLink());
  }, [url]);
  return (
    <>
      <p role="status">
        <strong>{statusMessage}</strong>
      </p>
      <input
        class="input mono"
        aria-label="The link"
        readOnly
        value={url}
        onFocus={(event) => event.currentTarget.select()}
      />
      <p>
        The link replays everything that you did, and pauses at the same moment. It contains your commands and
        files.
      </p>
    </>
  );
}

function StartOver() {
  const startOver = () => {
    getCluster().startOver();
    navigate(firstPage);
  };
  return (
    <>
      <p>
        This replaces the cluster with a new one. Its objects and files are lost unless you copy a link first.
        Your progress in the course and exercises is kept.
      </p>
      <button type="button" class="button button-primary button-danger" onClick={startOver}>
        Start a new cluster
      </button>
      <SavedRuns />
    </>
  );
}

const shortcuts = [
  ['P', 'pause, resume'],
  ['- +', 'slower, faster'],
  ['N', 'next message'],
  ['D', 'drop the message'],
  ['R', 'rewind'],
  ['L', 'copy a link'],
  ['T E M', 'terminal, editor, messages'],
  ['← →', 'back and next in a guide'],
];

function About() {
  return (
    <>
      <SimulationNotice />
      <p>Nothing leaves your browser. Your own images, Helm and backups need kubelab on your machine.</p>
      <h3>Keys</h3>
      <ul class="tab-keys">
        {shortcuts.map(([key, action]) => (
          <li key={key}>
            <kbd>{key}</kbd> {action}
          </li>
        ))}
      </ul>
    </>
  );
}
