import { YamlLine } from '../objects/text-views.js';

/**
 * A field for YAML with line numbers and colours. A textarea with transparent text is layered over a
 * syntax-highlighted copy. Tab indents, Enter keeps the indentation, Ctrl+S saves, and Escape leaves the
 * field.
 */
export function CodeField(props: {
  readonly text: string;
  readonly onText: (text: string) => void;
  readonly onSave: () => void;
}) {
  const handleKey = (event: KeyboardEvent, field: HTMLTextAreaElement) => {
    const { key, ctrlKey, metaKey, shiftKey, isComposing } = event;
    if (shiftKey || isComposing) return;
    if ((ctrlKey || metaKey) && key === 's') props.onSave();
    else if (key === 'Escape') document.getElementById('main')?.focus();
    else if (key === 'Tab' && field.selectionStart === field.selectionEnd) insertAtCursor('  ');
    else if (key === 'Enter')
      insertAtCursor(`\n${nextLineIndent(field.value.slice(0, field.selectionStart))}`);
    else return;
    event.preventDefault();
  };
  return (
    <div class="code-field mono">
      <div class="code-sheet">
        <div class="code-lines" aria-hidden="true">
          {props.text.split('\n').map((line, index) => (
            <div key={index}>
              <YamlLine line={line} />
            </div>
          ))}
        </div>
        <textarea
          aria-label="Manifest"
          wrap="off"
          spellcheck={false}
          autocapitalize="off"
          autocomplete="off"
          autoCorrect="off"
          value={props.text}
          onInput={(event) => props.onText(event.currentTarget.value)}
          onKeyDown={(event) => handleKey(event, event.currentTarget)}
        />
      </div>
    </div>
  );
}

/** Inserts text at the cursor. Unlike assigning the field's value, execCommand can be undone with Ctrl+Z. */
function insertAtCursor(text: string): void {
  document.execCommand('insertText', false, text);
}

function nextLineIndent(text: string): string {
  const line = text.slice(text.lastIndexOf('\n') + 1);
  const depth = /^ *(- )?/.exec(line)?.[0].length ?? 0;
  return ' '.repeat(line.endsWith(':') ? depth + 2 : depth);
}
