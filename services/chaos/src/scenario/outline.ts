/**
 * Describes the steps of a lab (a guided failure scenario) in plain sentences, for learners who do not know
 * the scenario syntax.
 */
import { describeFault, type Fault, formatDuration, type StepOutline } from '@kubelab/chaos';
import { describeCondition, describeObject, formatCount } from './condition-clause.js';
import type { Step, StoreAction } from './scenario.js';

const storeActionPhrases: Readonly<Record<StoreAction['action'], string>> = {
  compact: 'compacts the etcd history',
  defragment: 'defragments each etcd member',
  disarm: 'clears the etcd alarm',
  limit: 'lowers the etcd quota',
  unlimit: 'restores the etcd quota',
};

const processVerbs = { kill: 'kills', stop: 'stops', pause: 'pauses', restart: 'restarts' };

/**
 * Describes one step. If the author wrote a sentence about the step for the incident report, that sentence is
 * used, because it also states the step's purpose. Other checks and sleeps are marked as routine.
 */
export function outlineOf(step: Step): StepOutline {
  const { role, text } = step.incident ?? {};
  if (text !== undefined) {
    return { sentence: `The lab ${role === 'change' ? text : `checks that ${text}`}.`, isRoutine: false };
  }
  return {
    sentence: `The lab ${actionPhrase(step)}.`,
    isRoutine: step.do === 'expect' || step.do === 'sleep',
  };
}

function actionPhrase(step: Step): string {
  switch (step.do) {
    case 'apply':
      return `applies ${joinWithAnd(step.objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`))}`;
    case 'patch':
      return `updates ${describeObject(step.target)}`;
    case 'delete':
      return `deletes ${joinWithAnd(step.targets.map(describeObject))}`;
    case 'certificate':
      return `issues a certificate for Service ${step.service}`;
    case 'rewrite':
      return `rewrites ${describeObject(step.target)} ${step.untilFull ? 'until etcd is full' : formatCount(step.times, 'time')}`;
    case 'store':
      return storeActionPhrases[step.request.action];
    case 'fault':
      return faultPhrase(step.fault);
    case 'heal':
      return step.as === undefined ? 'heals all its faults' : 'heals the fault';
    case 'outOfService':
      return `marks ${step.node} as out of service`;
    case 'inService':
      return `returns ${step.node} to service`;
    case 'sleep':
      return `waits for ${formatDuration(step.ms)}`;
    case 'expect': {
      const { condition, forMs } = step.expectation;
      return `checks that ${describeCondition(condition)}${forMs > 0 ? ` for ${formatDuration(forMs)}` : ''}`;
    }
    default:
      return step satisfies never;
  }
}

function faultPhrase(fault: Fault): string {
  switch (fault.kind) {
    case 'kill':
    case 'stop':
    case 'pause':
    case 'restart':
      return `${processVerbs[fault.kind]} ${targetPhrase(fault.target)}${fault.wholeNode ? ' with all its pods' : ''}`;
    case 'certificate':
      return `gives ${targetPhrase(fault.target)} an expired certificate`;
    case 'disk':
      return `${fault.full ? 'fills' : 'slows down'} the disk of ${targetPhrase(fault.target)}`;
    case 'dns': {
      const namesText = fault.names === undefined ? '' : ` for ${joinWithAnd(fault.names)}`;
      return `${fault.answer === undefined ? 'delays' : 'breaks'} DNS lookups${namesText}`;
    }
    case 'link':
      return `disrupts traffic from ${targetPhrase(fault.from)} to ${targetPhrase(fault.to)}`;
    case 'partition': {
      const sides = fault.groups.map((group) => joinWithAnd(group.map(targetPhrase)));
      return `partitions the network between ${joinWithAnd(sides)}`;
    }
    case 'podKill':
      return `kills ${fault.name ?? formatCount(fault.count ?? 1, 'pod')} in namespace ${fault.namespace}`;
    case 'api':
      return `disrupts API requests${fault.resource ? ` for ${fault.resource}` : ''}${fault.user ? ` from ${fault.user}` : ''}`;
    default:
      return `injects a fault: ${describeFault(fault)}`;
  }
}

const targetPhrases = new Map([
  ['leader', 'the etcd leader'],
  ['etcd-raft', 'the etcd members'],
  ['apiserver', 'the apiservers'],
  ['dns', 'the DNS servers'],
  ['*', 'all components'],
]);

function targetPhrase(target: string): string {
  return targetPhrases.get(target) ?? (target.startsWith('active ') ? `the ${target}` : target);
}

function joinWithAnd(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;
}
