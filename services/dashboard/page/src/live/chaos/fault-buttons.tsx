import './fault-buttons.css';
import type { Fault, FaultRecord } from '@kubelab/chaos';
import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { session } from '../../session.js';
import { ActiveFaults } from './active-faults.js';
import { activeFaults, chaosError, injectFault, subscribeToChaos } from './chaos.js';
import { chaosMessage } from './chaos-message.js';

interface FaultButton {
  readonly title: string;
  readonly hint: string;
  readonly fault: Fault;
}

export function nodeFaultButtons(target: string): FaultButton[] {
  return [
    {
      title: 'Power off',
      hint: 'the node stops responding without closing its connections, and boots when you heal the fault',
      fault: { kind: 'powerOff', target },
    },
    {
      title: 'Isolate',
      hint: 'everything keeps running, but no traffic enters or leaves the node',
      fault: { kind: 'isolate', target },
    },
    {
      title: 'Pause the whole node',
      hint: 'the kubelet, the kube-proxy and the pods are frozen until you heal the fault',
      fault: { kind: 'pause', target, wholeNode: true },
    },
    {
      title: 'Kill the whole node',
      hint: 'the kubelet, the kube-proxy and the pods are down until you heal the fault',
      fault: { kind: 'kill', target, wholeNode: true },
    },
  ];
}

function podFaultButtons(target: string): FaultButton[] {
  return [
    { title: 'Kill', hint: 'the containers crash and restart in place', fault: { kind: 'kill', target } },
    {
      title: 'Pause',
      hint: 'the processes are frozen until you heal the fault',
      fault: { kind: 'pause', target },
    },
    { title: 'Isolate', hint: 'no traffic enters or leaves the pod', fault: { kind: 'isolate', target } },
    {
      title: 'Cut off from the API',
      hint: 'the pod keeps its other connections',
      fault: { kind: 'isolate', target, from: 'api' },
    },
  ];
}

/** Injects faults into one target with a click, and lists its active faults. */
export function FaultButtons(props: {
  readonly name: string;
  readonly buttons: readonly FaultButton[];
  /** Whether a fault affects this target. */
  readonly affectsTarget: (record: FaultRecord) => boolean;
}) {
  const isInjecting = useSignal(false);
  const isOperator = session.value?.operator === true;
  useEffect(() => {
    if (isOperator) subscribeToChaos();
  }, []);
  const chaosStatus =
    chaosError.value === '' ? chaosMessage.value : `Faults need chaos-0: ${chaosError.value}`;
  // Clear the status message when the target changes, because the message refers to the previous target.
  useLayoutEffect(() => {
    chaosMessage.value = '';
  }, [props.name]);
  const injectButtonFault = async ({ title, fault }: FaultButton) => {
    isInjecting.value = true;
    await injectFault(fault, `${title} ${props.name}`);
    isInjecting.value = false;
  };
  return (
    <>
      <div class="actions-row">
        {props.buttons.map((button) => (
          <button
            type="button"
            key={button.title}
            class="button button-danger"
            title={button.hint}
            disabled={!isOperator || isInjecting.value || chaosError.value !== ''}
            onClick={() => void injectButtonFault(button)}
          >
            {button.title}
          </button>
        ))}
      </div>
      <ActiveFaults faults={activeFaults.value.filter(props.affectsTarget)} />
      <p class="muted" aria-live="polite" role="status">
        {isOperator ? chaosStatus : 'Only the group kubelab:operators may inject faults.'}
      </p>
    </>
  );
}

/** The fault buttons on the detail page of a Pod or a Node. An empty namespace means a Node. */
export function ObjectFaults({ namespace, name }: { readonly namespace: string; readonly name: string }) {
  const isNode = namespace === '';
  const targetsObject = ({ targets, pods = [] }: FaultRecord) =>
    isNode ? targets.includes(name) : pods.some((pod) => pod.namespace === namespace && pod.name === name);
  return (
    <section class="object-faults" aria-label="Faults">
      <FaultButtons
        name={name}
        buttons={isNode ? nodeFaultButtons(name) : podFaultButtons(`pod/${namespace}/${name}`)}
        affectsTarget={targetsObject}
      />
    </section>
  );
}
