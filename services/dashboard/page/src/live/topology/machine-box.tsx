import { useMemo } from 'preact/hooks';
import type { Card } from '../../model/cards.js';
import { type Machine, machineTitleHeight, otherNodes } from '../../model/layout.js';
import { type NodeCard, nodeFacts, taintText } from '../../objects/model/nodes.js';
import { objectLink } from '../../objects/places.js';
import { boxStyle } from './box-style.js';
import type { Load } from './placement.js';
import { PodGroups } from './pod-groups.js';

const padding = 10;

/**
 * The box of a machine: the state of its node, and its pods. The cards of its components are drawn on top of
 * it.
 */
export function MachineBox(props: {
  readonly box: Machine;
  readonly load: Load | undefined;
  readonly kubelet: Card['look'];
  /** Docker has a container for the machine, with a name of its own. */
  readonly isContainer: boolean;
  /** The node's kubelet is not a component of kubelab, so the box has no cards. */
  readonly isForeign: boolean;
}) {
  const { box, load, kubelet, isContainer, isForeign } = props;
  const { nodes = [], pods = [] } = load ?? {};
  const isShared = box.name === otherNodes;
  const lostNodes = nodes.filter(({ ready }) => !ready).map(({ name }) => name);
  const isLost = nodes.length > 0 && lostNodes.length === nodes.length;
  const isUnnoticed = !isShared && !isLost && (kubelet === 'down' || kubelet === 'silent');
  const room = { width: box.width - 2 * padding, height: box.height - box.cardsHeight - machineTitleHeight };
  const groups = useMemo(() => <PodGroups pods={pods} room={room} lostNodes={lostNodes} />, [load, box]);
  const status = isShared ? `${nodes.length - lostNodes.length} of ${nodes.length} Ready` : nodes[0]?.status;
  const tone = lostNodes.length > 0 ? 'bad' : isUnnoticed || nodes[0]?.unschedulable ? 'warn' : 'good';
  return (
    <section
      class={`machine ${isLost ? 'machine-lost' : isUnnoticed ? 'machine-unnoticed' : ''}`}
      style={{ ...boxStyle(box), paddingTop: `${box.cardsHeight}px` }}
      aria-label={box.name}
      data-machine={box.name}
    >
      <header>
        {load === undefined ? (
          <strong>{box.name}</strong>
        ) : (
          <a href={isShared ? '#/nodes' : objectLink({ group: '', resource: 'nodes' }, '', box.name)}>
            {box.name}
          </a>
        )}
        {nodes.length === 0 ? null : (
          <span class={`badge badge-${tone}`}>
            {isUnnoticed ? 'still ' : ''}
            {status?.replace(',SchedulingDisabled', ', cordoned')}
          </span>
        )}
        <span class="muted">
          {isContainer ? box.name.replace('node-', 'machine-') : null}
          {load === undefined || isContainer ? null : `${pods.length} ${pods.length === 1 ? 'pod' : 'pods'}`}
        </span>
      </header>
      {isShared || nodes[0] === undefined ? null : <Facts node={nodes[0]} isForeign={isForeign} />}
      {load === undefined ? null : groups}
    </section>
  );
}

/** The node's zone, size and taints. The badge beside its name already shows a cordon. */
function Facts({ node, isForeign }: { readonly node: NodeCard; readonly isForeign: boolean }) {
  const taints = node.taints.filter(({ key }) => key !== 'node.kubernetes.io/unschedulable').map(taintText);
  const facts = [...(isForeign ? ['another kubelet'] : []), nodeFacts(node)].filter(Boolean).join(' · ');
  return (
    <p
      class="machine-facts"
      title={[facts, node.about, ...taints.map((taint) => `taint ${taint}`)].join('\n')}
    >
      {facts}
      {taints.map((taint) => (
        <span key={taint} class="machine-taint">
          {taint.replace('node.kubernetes.io/', '')}
        </span>
      ))}
    </p>
  );
}
