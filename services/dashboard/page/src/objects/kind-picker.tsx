import { useId, useRef, useState } from 'preact/hooks';
import { loadKinds } from './discovery.js';
import { apiVersionOf, type Kind, kindKey, searchKinds } from './model/kinds.js';

/**
 * A search field for resource kinds. It behaves as an ARIA combobox: arrow keys select, Enter confirms,
 * Escape closes.
 */
export function KindPicker(props: {
  readonly kinds: readonly Kind[];
  readonly currentKind: Kind | undefined;
  readonly onPick: (kind: Kind) => void;
}) {
  const id = useId();
  const inputRef = useRef<HTMLInputElement>(null);
  const [isOpen, setOpen] = useState(false);
  const [searchText, setSearchText] = useState('');
  const [activeIndex, setActiveIndex] = useState(0);
  const matches = isOpen ? searchKinds(props.kinds, searchText) : [];
  const openList = () => {
    setSearchText('');
    setActiveIndex(0);
    setOpen(true);
    void loadKinds();
  };
  const pick = (kind: Kind | undefined) => {
    setOpen(false);
    if (kind !== undefined) props.onPick(kind);
    inputRef.current?.blur();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Enter') pick(matches[activeIndex]);
    else if (event.key === 'Escape') pick(undefined);
    else if (event.key === 'ArrowDown') setActiveIndex(Math.min(matches.length - 1, activeIndex + 1));
    else if (event.key === 'ArrowUp') setActiveIndex(Math.max(0, activeIndex - 1));
    else return;
    event.preventDefault();
    document.getElementById(`${id}-${activeIndex}`)?.scrollIntoView({ block: 'nearest' });
  };
  const title = props.currentKind === undefined ? '' : kindKey(props.currentKind);
  return (
    <div class="o-picker">
      <input
        ref={inputRef}
        class="input"
        role="combobox"
        aria-label="Kind of objects"
        aria-expanded={isOpen}
        aria-controls={`${id}-list`}
        aria-autocomplete="list"
        aria-activedescendant={isOpen && matches.length > 0 ? `${id}-${activeIndex}` : undefined}
        autocomplete="off"
        spellcheck={false}
        placeholder={title}
        value={isOpen ? searchText : title}
        onFocus={openList}
        onBlur={() => setOpen(false)}
        onInput={(event) => {
          setSearchText(event.currentTarget.value);
          setActiveIndex(0);
        }}
        onKeyDown={onKeyDown}
      />
      {isOpen ? (
        <div class="o-picker-list" role="listbox" id={`${id}-list`} aria-label="Kinds">
          {matches.map((kind, index) => (
            <div
              tabIndex={-1}
              key={kindKey(kind)}
              id={`${id}-${index}`}
              role="option"
              aria-selected={index === activeIndex}
              // A click would come too late: the input loses the focus first, which closes the list.
              onPointerDown={(event) => {
                event.preventDefault();
                pick(kind);
              }}
            >
              <span>{kind.kind}</span>
              <span class="muted">{apiVersionOf(kind)}</span>
              <span class="muted o-right">{kind.shortNames.join(', ')}</span>
            </div>
          ))}
          {matches.length === 0 ? (
            <p class="muted">No kind matches. Custom resources appear once their CRD is established.</p>
          ) : null}
        </div>
      ) : null}
    </div>
  );
}
