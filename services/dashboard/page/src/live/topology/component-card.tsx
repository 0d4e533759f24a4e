import type { PlacedCard } from '../../model/boxes.js';
import type { Card } from '../../model/cards.js';
import { partsOfComponent } from '../../model/scene.js';
import { boxStyle } from './box-style.js';
import { highlightClass } from './scene.js';

/** The clickable card of one component, such as apiserver-0, in the topology diagram. */
export function ComponentCard(props: {
  readonly position: PlacedCard;
  readonly card: Card;
  readonly isSelected: boolean;
  readonly select: (selection: string) => void;
  readonly onHover: (name: string) => void;
}) {
  const { position, card, isSelected, select, onHover } = props;
  return (
    <li style={boxStyle(position)}>
      <button
        type="button"
        class={`node node-${card.variant} ${card.isLeader ? 'node-leads' : ''} ${highlightClass(partsOfComponent(position.name))}`}
        aria-pressed={isSelected}
        data-component={position.name}
        title={position.name}
        onPointerEnter={() => onHover(position.name)}
        onPointerLeave={() => onHover('')}
        onClick={() => select(position.name)}
      >
        <span class="node-name">{card.title}</span>
        <span class="node-role">{card.statusText}</span>
        {card.restarts > 0 ? (
          <span class={`node-restarts ${card.hasJustStarted ? 'node-restarts-recent' : ''}`} title="Restarts">
            ↻{card.restarts}
            <span class="visually-hidden">{card.restarts === 1 ? ' restart' : ' restarts'}</span>
          </span>
        ) : null}
      </button>
    </li>
  );
}
