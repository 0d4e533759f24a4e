import './dialog.css';
import { messageOf } from '@kubelab/world/helpers';
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

/**
 * Asks for confirmation before an irreversible action. The browser keeps the focus in the dialog, and Escape
 * cancels. If `onAction` fails, the dialog stays open and shows the error.
 */
export function Dialog(props: {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly actionLabel: string;
  readonly danger?: boolean;
  readonly disabled?: boolean;
  readonly onAction: () => Promise<void> | void;
  readonly onClose: () => void;
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const [error, setError] = useState('');
  const [isBusy, setBusy] = useState(false);
  // useEffect would wait for the next frame, and keys pressed until then would miss the dialog.
  useLayoutEffect(() => {
    dialog.current?.showModal();
  }, []);
  const runAction = async () => {
    setBusy(true);
    try {
      await props.onAction();
      props.onClose();
    } catch (failure) {
      setError(messageOf(failure));
    } finally {
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} class="dialog" aria-labelledby={titleId} onClose={props.onClose}>
      <h2 id={titleId}>{props.title}</h2>
      <div class="dialog-body">{props.children}</div>
      {error === '' ? null : (
        <p class="dialog-error" role="alert">
          {error}
        </p>
      )}
      <div class="dialog-foot">
        <button type="button" class="button" onClick={props.onClose}>
          Cancel
        </button>
        <button
          type="button"
          class={`button ${props.danger === true ? 'dialog-danger' : 'button-primary'}`}
          disabled={isBusy || props.disabled === true}
          onClick={() => void runAction()}
        >
          {props.actionLabel}
        </button>
      </div>
    </dialog>
  );
}
