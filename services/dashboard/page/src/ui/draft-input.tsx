import { useState } from 'preact/hooks';

/**
 * A text field that reports its text after Enter, or when it loses the focus. Until then it keeps the typed
 * text itself, because Preact would put `value` back whenever the view around it is drawn again.
 */
export function DraftInput(props: {
  readonly value: string;
  readonly placeholder: string;
  readonly onChange: (text: string) => void;
}) {
  const [draft, setDraft] = useState<string | undefined>(undefined);
  return (
    <input
      class="input"
      placeholder={props.placeholder}
      spellcheck={false}
      value={draft ?? props.value}
      onInput={(event) => setDraft(event.currentTarget.value)}
      onChange={(event) => {
        props.onChange(event.currentTarget.value.trim());
        setDraft(undefined);
      }}
    />
  );
}
