import './election-diagram.css';
import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

import type { Box } from '../../model/boxes.js';
import { buildCard } from '../../model/cards.js';
import { electionLayout, lineBetween } from '../../model/election-layout.js';
import { useSize } from '../../ui/use-size.js';
import { activeFaults } from '../chaos/chaos.js';
import { components, followRaftDetails, onFlow } from '../live.js';
import { nextMessage } from '../next-message.js';
import { findBrokenLinks } from '../topology/broken-links.js';
import { ElectionMember } from './election-member.js';
import { raftChangeCount, raftHistory, raftNowMs } from './history.js';

const visibleEntryCount = 7;
const dotTravelMs = 500;
const dotsMax = 40;
/** The label of a message moves above the cards if its line is shorter than this many times the font size. */
const labelWidthEm = 12;

type BoxesByMember = ReadonlyMap<string, Box>;

/**
 * Draws the etcd members with their terms, election timers and logs. Replaces the topology diagram when a
 * guide shows only the etcd members.
 */
export function ElectionDiagram(props: {
  readonly selected: string;
  readonly select: (selection: string) => void;
  readonly showsMessages: boolean;
}) {
  const frameRef = useRef<HTMLDivElement>(null);
  const size = useSize(frameRef);
  useEffect(followRaftDetails, []);
  // Reading the signal redraws the diagram whenever an etcd member reports its state.
  void raftChangeCount.value;
  const states = components.value.filter(({ component }) => component === 'etcd-raft');
  const memberNames = states.map(({ name }) => name);
  const snapshots = raftHistory.membersAt(Number.POSITIVE_INFINITY);
  const layout = electionLayout(memberNames.length, size);
  const boxes: BoxesByMember = new Map(layout.boxes.map((box, index) => [memberNames[index] ?? '', box]));
  const dotLayerRef = useMessageDots(props.showsMessages ? boxes : new Map());
  const lastIndex = Math.max(visibleEntryCount, ...snapshots.map(({ status }) => status?.lastIndex ?? 0));
  const logIndexes = Array.from(
    { length: visibleEntryCount },
    (_, offset) => lastIndex - visibleEntryCount + 1 + offset,
  );
  return (
    <section class="election card" aria-label="etcd members">
      <div class="election-frame" ref={frameRef}>
        {size.width === 0 ? null : (
          <div
            class="election-members"
            style={{ height: `${layout.height}px`, fontSize: `${layout.fontPixels}px` }}
          >
            <MemberLinks boxes={boxes} select={props.select} />
            <div ref={dotLayerRef} aria-hidden="true" />
            {[...boxes].map(([name, box], index) => (
              <ElectionMember
                key={name}
                snapshot={{ name, status: snapshots.find((snapshot) => snapshot.name === name)?.status }}
                momentMs={raftNowMs()}
                card={buildCard(name, states[index], snapshots)}
                box={box}
                logIndexes={logIndexes}
                isSelected={props.selected === name}
                select={props.select}
              />
            ))}
            <NextMessage boxes={boxes} fontPixels={layout.fontPixels} />
          </div>
        )}
      </div>
      <p class="election-legend muted">
        The ring is the election timer. Each log entry shows its term, and is filled once it is committed.
      </p>
    </section>
  );
}

function MemberLinks({
  boxes,
  select,
}: {
  readonly boxes: BoxesByMember;
  readonly select: (selection: string) => void;
}) {
  const brokenLinkKeys = findBrokenLinks(
    activeFaults.value,
    components.value.map(({ name }) => name),
  );
  const lines = [...boxes].flatMap(([name, box]) =>
    [...boxes]
      .filter(([otherName]) => name < otherName)
      .map(([otherName, otherBox]) => ({ key: `${name}|${otherName}`, ends: lineBetween(box, otherBox) })),
  );
  return (
    <svg class="election-links" aria-hidden="true">
      {lines.map(({ key, ends: [start, end] }) => (
        // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users open a member's panel.
        <g
          key={key}
          class={brokenLinkKeys.has(key) ? 'election-link-broken' : ''}
          onClick={() => select(key)}
        >
          <line class="election-link-target" x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
          <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
        </g>
      ))}
    </svg>
  );
}

/** Draws the next message of a paused cluster as an arrow from its sender to its receiver. */
function NextMessage({ boxes, fontPixels }: { readonly boxes: BoxesByMember; readonly fontPixels: number }) {
  const message = nextMessage.value;
  const fromBox = boxes.get(message?.from ?? '');
  const toBox = boxes.get(message?.to ?? '');
  if (message === undefined || fromBox === undefined || toBox === undefined) return null;
  const [start, end] = lineBetween(fromBox, toBox);
  const degrees = (Math.atan2(end.y - start.y, end.x - start.x) * 180) / Math.PI;
  const isShort = Math.hypot(end.x - start.x, end.y - start.y) < labelWidthEm * fontPixels;
  const labelPosition = { x: (start.x + end.x) / 2, y: (start.y + end.y) / 2 };
  // Place the label above a horizontal line, or to the side of a diagonal line.
  if (fromBox.y === toBox.y) labelPosition.y = (isShort ? fromBox.y : labelPosition.y) - 1.2 * fontPixels;
  else
    labelPosition.x +=
      Math.sign(fromBox.y < toBox.y ? toBox.x - fromBox.x : fromBox.x - toBox.x) * 5.5 * fontPixels;
  return (
    <div class="election-message" aria-hidden="true">
      <svg aria-hidden="true">
        <line x1={start.x} y1={start.y} x2={end.x} y2={end.y} />
        <path d="M-16-9 2 0-16 9z" transform={`translate(${end.x} ${end.y}) rotate(${degrees})`} />
      </svg>
      <span style={{ left: `${labelPosition.x}px`, top: `${labelPosition.y}px` }}>{message.kind}</span>
    </div>
  );
}

/** Returns the element in which a dot moves along a link whenever the members exchange messages. */
function useMessageDots(boxes: BoxesByMember): RefObject<HTMLDivElement | null> {
  const layerRef = useRef<HTMLDivElement>(null);
  const latestBoxes = useRef(boxes);
  latestBoxes.current = boxes;
  useEffect(() => {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return undefined;
    return onFlow((flows) => {
      for (const flow of flows) {
        const fromBox = latestBoxes.current.get(flow.from);
        const toBox = latestBoxes.current.get(flow.to);
        if (fromBox && toBox && layerRef.current && layerRef.current.childElementCount < dotsMax) {
          const dot = layerRef.current.appendChild(document.createElement('span'));
          dot.className = 'election-dot';
          const keyframes = lineBetween(fromBox, toBox).map(({ x, y }) => ({ translate: `${x}px ${y}px` }));
          dot.animate(keyframes, dotTravelMs).onfinish = () => dot.remove();
        }
      }
    });
  }, []);
  return layerRef;
}
