import { parseInstanceName } from '@kubelab/topology';
import { buildCard, type MemberSnapshot } from '../../model/cards.js';
import { bytesText, durationText, rateText } from '../../model/format.js';
import { clientName } from '../../model/layout.js';
import type { LinkRate } from '../../model/rates.js';
import { FaultButtons, nodeFaultButtons } from '../chaos/fault-buttons.js';
import { components } from '../live.js';
import { ComponentLog } from './component-log.js';
import { SidePanelHeader } from './side-panel-header.js';

/** The most common process faults. The chaos view offers all other faults. */
const processFaults: readonly {
  readonly kind: 'kill' | 'pause' | 'stop' | 'restart';
  readonly title: string;
  readonly hint: string;
}[] = [
  { kind: 'kill', title: 'Kill', hint: 'kill -9; the component is then restarted' },
  { kind: 'pause', title: 'Pause', hint: 'the process is frozen and stops responding' },
  { kind: 'stop', title: 'Stop', hint: 'the component is down until you heal the fault' },
  { kind: 'restart', title: 'Restart', hint: 'the component shuts down gracefully and restarts' },
];

/**
 * The side panel for the component selected in the topology diagram: its state, fault buttons, log, and
 * network links to other components.
 */
export function ComponentPanel(props: {
  readonly name: string;
  readonly members: readonly MemberSnapshot[];
  readonly links: readonly LinkRate[];
  readonly select: (selection: string) => void;
}) {
  const { name, members, links, select } = props;
  const state = components.value.find((component) => component.name === name);
  const { title, statusText, variant } = buildCard(name, state, members);
  const componentLinks = links.filter(({ a, b }) => a === name || b === name);
  return (
    <>
      <SidePanelHeader close={() => select(name)}>
        {title === name || name === clientName ? title : `${title} of ${name}`}
      </SidePanelHeader>
      {state === undefined ? (
        <p class="side-text muted">
          {name === clientName
            ? 'API clients that are not cluster components, such as kubectl, your own controllers and this dashboard.'
            : 'The cluster has no such component.'}
        </p>
      ) : (
        <>
          <p class="side-text">{parseInstanceName(name)?.description.about}</p>
          <dl class="facts">
            <dt>State</dt>
            <dd class="facts-wide" aria-live="polite">
              {variant === 'running' ? `ready · ${statusText}` : statusText}
            </dd>
            <dt>Memory</dt>
            <dd class="number">{state.memoryBytes ? bytesText(state.memoryBytes) : '–'}</dd>
            <dt>Uptime</dt>
            <dd class="number">
              {state.pid === null || state.uptimeMs === null ? '–' : durationText(state.uptimeMs)}
            </dd>
            <dt>Restarts</dt>
            <dd class="number">{state.restarts}</dd>
            <dt>Process</dt>
            <dd class="number">{state.pid ?? '–'}</dd>
          </dl>
          <FaultActions name={name} />
          <ComponentLog name={name} />
        </>
      )}
      <div class="side-head side-head-inner">
        <h3>Links</h3>
        <span class="muted">messages/s</span>
      </div>
      <ul class="links">
        {componentLinks.map(({ key, a, b, perSecond }) => (
          <li key={key}>
            <button type="button" onClick={() => select(key)}>
              <span class="links-names">{a === name ? b : a}</span>
              <span class="number">{rateText(perSecond)}</span>
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}

function FaultActions({ name }: { readonly name: string }) {
  const buttons = [
    ...processFaults.map(({ kind, ...labels }) => ({ ...labels, fault: { kind, target: name } })),
    ...(parseInstanceName(name)?.description.kind === 'kubelet' ? nodeFaultButtons(name) : []),
  ];
  return (
    <div class="actions">
      <FaultButtons name={name} buttons={buttons} affectsTarget={({ targets }) => targets.includes(name)} />
      <p class="muted">
        Other faults: <a href={`#/chaos?kind=disk&target=${name}`}>disk</a>,{' '}
        <a href={`#/chaos?kind=clock&target=${name}`}>clock</a>,{' '}
        <a href={`#/chaos?kind=link&from=${name}`}>messages</a>,{' '}
        <a href={`#/chaos?kind=certificate&target=${name}`}>certificate</a>.
      </p>
    </div>
  );
}
