import { rateText } from '../../model/format.js';
import type { LinkRate } from '../../model/rates.js';
import { SidePanelHeader } from './side-panel-header.js';

/**
 * Lists the network links between components as buttons, busiest first. This replaces the diagram for
 * keyboards and screen readers.
 */
export function LinksList(props: {
  readonly links: readonly LinkRate[];
  readonly select: (selection: string) => void;
  readonly close: () => void;
}) {
  const { links, select, close } = props;
  const highestRate = Math.max(1, ...links.map(({ perSecond }) => perSecond));
  return (
    <>
      <SidePanelHeader close={close}>
        Links <span class="muted">· messages/s</span>
      </SidePanelHeader>
      <ul class="links">
        {links.map(({ key, a, b, perSecond }) => (
          <li key={key}>
            <button type="button" title={`${a} ↔ ${b}`} onClick={() => select(key)}>
              <span class="links-names">
                {a}{' '}
                <span class="links-other">
                  <span class="muted">↔</span> {b}
                </span>
              </span>
              <span class="number">{rateText(perSecond)}</span>
              <span
                class="links-bar"
                style={{ width: `${(100 * perSecond) / highestRate}%` }}
                aria-hidden="true"
              />
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}
