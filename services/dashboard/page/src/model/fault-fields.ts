import { apiEffects, apiFaultCodes, dnsAnswers, type Fault, type FaultKind } from '@kubelab/chaos';

/** The form's fields for each kind of fault. The values are the texts that the user typed. */
export interface FaultField {
  readonly name: string;
  readonly label: string;
  readonly type: 'target' | 'link-end' | 'choice' | 'number' | 'text' | 'flag';
  /** The options, if the field is a choice. */
  readonly choices?: readonly string[];
  readonly hint?: string;
  readonly initial: string;
  /** The field is only shown while the field `effect` has one of these values. */
  readonly effects?: readonly string[];
}

export interface FaultChoice {
  readonly kind: FaultKind;
  readonly title: string;
  readonly about: string;
  readonly fields: readonly FaultField[];
}

const target = (initial: string): FaultField => ({
  name: 'target',
  label: 'Component',
  type: 'target',
  initial,
});
const number = (name: string, label: string, hint: string, initial = ''): FaultField => ({
  name,
  label,
  type: 'number',
  hint,
  initial,
});
const text = (name: string, label: string, hint: string, initial = ''): FaultField => ({
  name,
  label,
  type: 'text',
  hint,
  initial,
});
const flag = (name: string, label: string): FaultField => ({ name, label, type: 'flag', initial: '' });

const choice = (name: string, label: string, choices: readonly string[]): FaultField => ({
  name,
  label,
  type: 'choice',
  choices,
  initial: choices[0] ?? '',
});
const podEnds = [
  text('from', 'Between these pods', 'db-0, shop/app=db or shop/*'),
  text('to', 'And these', 'app=db'),
];

export const faultChoices: readonly FaultChoice[] = [
  {
    kind: 'kill',
    title: 'Kill',
    about: 'Ends the process with kill -9. It is started again.',
    fields: [target('leader'), flag('wholeNode', 'The whole node, with its pods')],
  },
  {
    kind: 'pause',
    title: 'Pause',
    about: 'The process stays, but does not answer until you heal the fault.',
    fields: [target('active scheduler')],
  },
  {
    kind: 'stop',
    title: 'Stop',
    about: 'The component ends in order and stays down until you heal the fault.',
    fields: [target('node-1'), flag('wholeNode', 'The whole node, with its pods')],
  },
  {
    kind: 'restart',
    title: 'Restart',
    about: 'The component ends in order and starts again.',
    fields: [target('apiserver-0')],
  },
  {
    kind: 'partition',
    title: 'Partition',
    about: 'No messages pass between the groups.',
    fields: [
      text(
        'groups',
        'Groups',
        'commas between names, / between groups',
        'etcd-raft-0 / etcd-raft-1, etcd-raft-2',
      ),
      flag('oneWay', 'Only messages from the first group'),
    ],
  },
  {
    kind: 'link',
    title: 'Link',
    about: 'Messages from one component to another are lost, late or slow.',
    fields: [
      { name: 'from', label: 'From', type: 'link-end', initial: 'etcd-raft-0' },
      { name: 'to', label: 'To', type: 'link-end', initial: '*' },
      number('delayMs', 'Delay', 'ms'),
      number('jitterMs', 'Jitter', 'ms'),
      number('lossPercent', 'Loss', '%'),
      number('bandwidthKib', 'Bandwidth', 'KiB/s'),
      text('messages', 'Only these messages', 'AppendEntries, watch pods'),
      flag('blocked', 'Block'),
    ],
  },
  {
    kind: 'disk',
    title: 'Disk',
    about: 'Each sync takes longer, or no space is left.',
    fields: [
      target('etcd-raft-1'),
      number('fsyncDelayMs', 'fsync takes longer by', 'ms', '200'),
      flag('full', 'Disk full'),
    ],
  },
  {
    kind: 'clock',
    title: 'Clock',
    about: 'The component has the wrong time.',
    fields: [target('etcd-raft-1'), number('skewMs', 'Ahead by', 'ms', '10000')],
  },
  {
    kind: 'certificate',
    title: 'Certificate',
    about: 'The certificate has expired, so others refuse the component’s connections.',
    fields: [target('apiserver-0')],
  },
  {
    kind: 'dns',
    title: 'DNS',
    about: 'Late, missing or wrong answers.',
    fields: [
      target('dns'),
      number('delayMs', 'Later by', 'ms'),
      { name: 'answer', label: 'Answer', type: 'choice', choices: ['right', ...dnsAnswers], initial: 'none' },
      text('names', 'Only for these names', 'db, api.example.com'),
    ],
  },
  {
    kind: 'podKill',
    title: 'Pods',
    about: 'Deletes pods without a grace period.',
    fields: [
      text('namespace', 'Namespace', '', 'default'),
      text('selector', 'Selector', 'app=web'),
      number('count', 'How many', '', '1'),
    ],
  },
  {
    kind: 'podPartition',
    title: 'Pod partition',
    about: 'Nothing passes between two sets of pods. Name a pod, or select pods by their labels.',
    fields: [...podEnds, flag('oneWay', 'Only connections from the first')],
  },
  {
    kind: 'podDelay',
    title: 'Pod delay',
    about: 'Data between two sets of pods arrives late, in each direction.',
    fields: [...podEnds, number('delayMs', 'Delay', 'ms', '200'), flag('oneWay', 'Only data from the first')],
  },
  {
    kind: 'api',
    title: 'API',
    about: 'Disturbs the requests that match. An empty field matches all, also those of the control plane.',
    fields: [
      text('serviceAccount', 'Service account', 'shop/operator'),
      text('user', 'User', 'operator'),
      text('group', 'Group', 'system:nodes'),
      text('userAgent', 'User agent', 'kubectl'),
      text('verbs', 'Verbs', 'update, patch'),
      text('resource', 'Resource', 'pods/status', 'configmaps'),
      text('namespace', 'Namespace', '', 'default'),
      text('name', 'Name', 'web-*'),
      choice('effect', 'Effect', apiEffects),
      { ...choice('code', 'Status', apiFaultCodes.map(String)), effects: ['fail'] },
      { ...number('delayMs', 'Time', 'ms', '2000'), effects: ['delay', 'lagWatch', 'holdWatch'] },
      { ...number('revision', 'Revision', ''), effects: ['staleList'] },
      number('skip', 'Skip first', ''),
      number('count', 'How many', ''),
    ],
  },
];

/** A fault in any of the forms that parseFault reads. */
export type FaultInput = Fault | { readonly kind: FaultKind; readonly [field: string]: unknown };

type Values = Readonly<Record<string, string>>;

/** Returns the fault that the form describes. The engine validates it. */
export function faultOf(kind: FaultKind, values: Values): FaultInput {
  const on = (name: string) => values[name] === 'true';
  const textOf = (name: string) => (values[name] ?? '').trim();
  const numbers = (names: Readonly<Record<string, number>>) =>
    Object.fromEntries(
      Object.entries(names).flatMap(([name, factor]) =>
        textOf(name) === '' ? [] : [[name, Number(textOf(name)) * factor]],
      ),
    );
  const lasting =
    textOf('durationSeconds') === '' ? {} : { durationMs: Number(textOf('durationSeconds')) * 1_000 };
  const names = (list: string) =>
    list
      .split(',')
      .map((part) => part.trim())
      .filter((part) => part !== '');
  switch (kind) {
    case 'kill':
    case 'pause':
    case 'stop':
    case 'restart':
      return { kind, target: textOf('target'), ...(on('wholeNode') ? { wholeNode: true } : {}), ...lasting };
    case 'partition':
      return {
        kind,
        groups: textOf('groups').split('/').map(names),
        ...(on('oneWay') ? { oneWay: true } : {}),
        ...lasting,
      };
    case 'link': {
      const { lossPercent, bandwidthKib, ...rest } = numbers({
        delayMs: 1,
        jitterMs: 1,
        lossPercent: 0.01,
        bandwidthKib: 1_024,
      });
      return {
        kind,
        from: textOf('from'),
        to: textOf('to'),
        ...rest,
        ...(lossPercent === undefined ? {} : { lossRate: lossPercent }),
        ...(bandwidthKib === undefined ? {} : { bandwidthBytesPerSecond: bandwidthKib }),
        ...(textOf('messages') === '' ? {} : { messages: names(textOf('messages')) }),
        ...(on('blocked') ? { blocked: true } : {}),
        ...lasting,
      };
    }
    case 'disk':
      return {
        kind,
        target: textOf('target'),
        ...(on('full') ? { full: true } : numbers({ fsyncDelayMs: 1 })),
        ...lasting,
      };
    case 'clock':
      return { kind, target: textOf('target'), skewMs: Number(textOf('skewMs')), ...lasting };
    case 'certificate':
      return { kind, target: textOf('target'), ...lasting };
    case 'dns': {
      const answer = dnsAnswers.find((known) => known === textOf('answer'));
      return {
        kind,
        target: textOf('target'),
        ...numbers({ delayMs: 1 }),
        ...(answer === undefined ? {} : { answer }),
        ...(textOf('names') === '' ? {} : { names: names(textOf('names')) }),
        ...lasting,
      };
    }
    case 'podKill':
      return {
        kind,
        namespace: textOf('namespace'),
        ...(textOf('selector') === '' ? {} : { selector: textOf('selector') }),
        ...numbers({ count: 1 }),
      };
    default:
      return { kind, ...filledFields(kind, values), ...lasting };
  }
}

/** Converts the fields of a kind whose form has the same names as its fault. */
function filledFields(kind: FaultKind, values: Values): Record<string, unknown> {
  const filled: Record<string, unknown> = {};
  for (const { name, type } of faultChoices.find((known) => known.kind === kind)?.fields ?? []) {
    const typed = (values[name] ?? '').trim();
    if (typed === '') continue;
    if (type === 'flag') filled[name] = typed === 'true';
    else if (type === 'number' || name === 'code') filled[name] = Number(typed);
    else filled[name] = name === 'verbs' ? typed.match(/[^\s,]+/g) : typed;
  }
  return filled;
}

/**
 * The examples in the form name the instances of a new cluster. Returns the text with others of the same kind
 * in the place of those that have been removed.
 */
export function withPresentNames(text: string, names: readonly string[]): string {
  const used = new Set<string>(text.match(/[a-z-]+-\d+/g));
  return text.replace(/([a-z-]+-)\d+/g, (name, prefix: string) => {
    const other = names.includes(name)
      ? name
      : names.find((known) => known.startsWith(prefix) && !used.has(known));
    used.add(other ?? name);
    return other ?? name;
  });
}
