import { parseCommaList } from '../arguments.js';
import { kindOf } from '../components.js';
import { type DnsDisturbance, dnsAnswers } from '../effect.js';
import type { FaultType, WithDuration } from '../fault-type.js';
import { FaultError, faultLimits, formatForError } from '../fields.js';
import { formField } from '../form.js';
import { formatDuration } from '../quantities.js';
import { arraySchema } from '../schema.js';

/** Delays, drops or replaces DNS responses. */
export interface DnsFault extends WithDuration, DnsDisturbance {
  readonly kind: 'dns';
  /** One DNS server, such as `dns-0`, or `dns` for all DNS servers. */
  readonly target: string;
}

const responseDescriptions: Readonly<Record<NonNullable<DnsFault['answer']>, string>> = {
  none: 'missing',
  SERVFAIL: 'SERVFAIL',
  NXDOMAIN: 'NXDOMAIN',
  wrong: 'a wrong address',
};

/**
 * Defines this fault for the chaos engine, the CLI and the dashboard. `healableInstances` resolves the
 * target, and refuses an instance that is needed to heal the fault.
 */
export const dnsFaultType: FaultType<DnsFault> = {
  kind: 'dns',
  parse(fields) {
    const target = fields.readTarget('target');
    if (target !== 'dns' && kindOf(target) !== 'dns')
      throw new FaultError(
        fields.pathOf('target'),
        `must be a DNS server (dns-0), or dns for all of them, not ${target}`,
      );
    const delay = fields.readDuration('delay', { max: faultLimits.delayMsMax });
    const names = fields.readNames('names', faultLimits.namesMax, 'names: [db, api.example.com]');
    const answerText = fields.readString('answer');
    const answer = dnsAnswers.find((candidate) => candidate === answerText);
    if (answerText !== undefined && answer === undefined)
      throw new FaultError(
        fields.pathOf('answer'),
        `must be one of ${dnsAnswers.join(', ')}, not ${formatForError(answerText)}`,
      );
    if (answer === undefined && delay.delayMs === undefined)
      throw new FaultError(
        fields.pathOf('answer'),
        `must be one of ${dnsAnswers.join(', ')}, unless there is a delay`,
      );
    return {
      kind: 'dns',
      target,
      ...delay,
      ...(answer === undefined ? {} : { answer }),
      ...(names === undefined ? {} : { names: names.map((name) => name.toLowerCase().replace(/\.$/, '')) }),
    };
  },
  describe(fault) {
    const { target, delayMs, answer, names = [] } = fault;
    const delayTexts = delayMs === undefined ? [] : [`${formatDuration(delayMs)} late`];
    const effectTexts = [...delayTexts, ...(answer === undefined ? [] : [responseDescriptions[answer]])];
    const namesSuffix = names.length === 0 ? '' : ` for ${names.join(', ')}`;
    return `answers of ${target}${namesSuffix}: ${effectTexts.join(', ')}`;
  },
  effects: ({ kind, target, durationMs, ...fault }, cluster) =>
    cluster.healableInstances(target).map((instance) => ({ kind, at: instance, fault })),
  crdProperties: {
    answer: {
      type: 'string',
      enum: [...dnsAnswers],
      description: 'For a DNS server: replaces its responses.',
    },
    names: arraySchema(
      { type: 'string' },
      faultLimits.namesMax,
      'For a DNS server: affects only these names.',
    ),
  },
  command: {
    options: [
      [
        '--answer <what>',
        'dns: the response to send: none, SERVFAIL, NXDOMAIN or wrong (an address where nothing listens)',
      ],
      ['--names <names>', 'dns: only for these names: db,api.example.com', 'list'],
    ],
    examples: ['dns dns --answer none --names db'],
    toFields: (positionals, { delay, answer, names }) => ({
      target: positionals.join(' '),
      delay,
      answer,
      names,
    }),
  },
  dashboardForm: {
    title: 'DNS',
    description: 'DNS responses are delayed, dropped or wrong.',
    fields: [
      formField.target('dns'),
      formField.number('delayMs', 'Later by', 'ms'),
      {
        ...formField.choice('answer', 'Answer', ['right', ...dnsAnswers], 'none'),
        toFaultFields: (enteredText) => ({
          answer: dnsAnswers.find((candidate) => candidate === enteredText),
        }),
      },
      {
        ...formField.text('names', 'Only for these names', 'db, api.example.com'),
        toFaultFields: (enteredText) => ({ names: parseCommaList(enteredText) }),
      },
    ],
    submitButtonLabel: () => 'Break DNS',
  },
};
