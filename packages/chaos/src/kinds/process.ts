import { kindOf } from '../components.js';
import type { Effect } from '../effect.js';
import type { FaultType, Lasting } from '../fault-type.js';
import { FaultError } from '../fields.js';
import { input } from '../form.js';
import { flag } from '../schema.js';

/** kill and restart end when the process is back. stop and pause last until they are healed. */
export interface ProcessFault extends Lasting {
  readonly kind: 'kill' | 'stop' | 'pause' | 'restart';
  readonly target: string;
  /**
   * Affects the whole machine: kubelet, kube-proxy and pods of node-N. It stays
   * down until the fault is healed.
   */
  readonly wholeNode?: boolean;
}

const wholeNodeInput = input.flag('wholeNode', 'The whole node, with its pods');

const forms = {
  kill: {
    title: 'Kill',
    about: 'Ends the process with kill -9. It is started again.',
    fields: [input.target('leader'), wholeNodeInput],
  },
  stop: {
    title: 'Stop',
    about: 'The component ends in order and stays down until you heal the fault.',
    fields: [input.target('node-1'), wholeNodeInput],
  },
  pause: {
    title: 'Pause',
    about: 'The process stays, but does not answer until you heal the fault.',
    fields: [input.target('active scheduler')],
  },
  restart: {
    title: 'Restart',
    about: 'The component ends in order and starts again.',
    fields: [input.target('apiserver-0')],
  },
};

const command: FaultType<ProcessFault>['command'] = {
  options: [['--whole-node', 'process faults: kubelet, kube-proxy and pods of node-N']],
  examples: ['kill leader', 'pause node-1 --duration 5s', 'stop active scheduler'],
  fields: (words, { wholeNode }) => ({ target: words.join(' '), wholeNode }),
};

export const processType = (kind: ProcessFault['kind']): FaultType<ProcessFault> => ({
  kind,
  isInstant: kind === 'kill' || kind === 'restart',
  parse(fields) {
    const whole = fields.flag('wholeNode');
    const target = fields.target('target');
    if (whole && kindOf(target) !== 'kubelet')
      throw new FaultError(fields.path('wholeNode'), `is only for a node (node-1), not for ${target}`);
    return { kind, target, ...(whole ? { wholeNode: true } : {}) };
  },
  describe: ({ target, wholeNode }) => `${kind} ${target}${wholeNode === true ? ' (whole node)' : ''}`,
  effects(fault, cluster) {
    const staysAway = kind === 'stop' || kind === 'pause';
    const names = staysAway ? cluster.healable(fault.target) : cluster.instances(fault.target, 'target');
    // A cluster may run without kube-proxies.
    return names.flatMap((name) =>
      effectsAt(name, fault).filter(({ at }) => at === name || cluster.names.includes(at)),
    );
  },
  properties: {
    wholeNode: flag('For processes: affects the kubelet, the kube-proxy and the pods of the node.'),
  },
  command,
  form: { ...forms[kind], submitText: ({ target }) => `${forms[kind].title} ${target}` },
});

/** A fault of a whole node affects its kube-proxy too. */
function effectsAt(name: string, { kind, wholeNode = false }: ProcessFault): Effect[] {
  const names = wholeNode ? [name, name.replace(/^node-/, 'kube-proxy-')] : [name];
  if (kind === 'restart' || (kind === 'kill' && !wholeNode)) return names.map((at) => ({ kind, at }));
  return names.map((at) => ({
    kind: kind === 'pause' ? 'asleep' : 'down',
    at,
    wholeNode: wholeNode && at === name,
    killed: kind === 'kill',
  }));
}
