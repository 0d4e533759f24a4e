import { kindOf } from './components.js';
import { dnsAnswers, type Fault, type FaultKind, type LinkFault } from './contract.js';
import { FaultError, Fields, faultLimits, isRecord, requireTarget, show } from './fields.js';
import { parseApiFault } from './kinds/api.js';
import { parsePodNetworkFault } from './kinds/pod-network.js';

export const faultKinds: readonly FaultKind[] = [
  'kill',
  'stop',
  'pause',
  'restart',
  'partition',
  'link',
  'disk',
  'clock',
  'certificate',
  'dns',
  'podKill',
  'podPartition',
  'podDelay',
  'api',
];

/**
 * Parses a fault from the wire, YAML or the spec of an API object. Times are either numbers of milliseconds
 * with the unit in the field's name (`delayMs: 100`) or text without it (`delay: 100ms`). `bandwidth` works
 * in the same way (`64KB/s`), and rates are numbers or percentages (`5%`). Throws FaultError, also for fields
 * that the fault's kind does not have.
 */
export function parseFault(value: unknown, at = 'fault'): Fault {
  if (!isRecord(value)) throw new FaultError(at, 'must be an object with the field kind');
  const kind = faultKinds.find((known) => known === value.kind);
  if (kind === undefined)
    throw new FaultError(`${at}.kind`, `must be one of ${faultKinds.join(', ')}, not ${show(value.kind)}`);
  const fields = new Fields(value, at, kind);
  const fault: Fault = { ...parseKind(kind, fields), ...fields.duration('duration', { least: 1 }) };
  fields.requireNoOther();
  return fault;
}

function parseKind(kind: FaultKind, fields: Fields): Fault {
  switch (kind) {
    case 'kill':
    case 'stop':
    case 'pause':
    case 'restart': {
      const whole = fields.flag('wholeNode');
      const target = fields.target('target');
      if (whole && kindOf(target) !== 'kubelet')
        throw new FaultError(fields.path('wholeNode'), `is only for a node (node-1), not for ${target}`);
      return { kind, target, ...(whole ? { wholeNode: true } : {}) };
    }
    case 'partition':
      return parsePartition(fields);
    case 'link':
      return parseLink(fields);
    case 'disk': {
      const target = fields.target('target');
      const full = fields.flag('full');
      const slow = fields.duration('fsyncDelay', { most: faultLimits.delayMsMax });
      if (!full && slow.fsyncDelayMs === undefined)
        throw new FaultError(
          fields.path('fsyncDelay'),
          'must be a time such as 200ms, unless there is full: true',
        );
      return { kind, target, ...slow, ...(full ? { full } : {}) };
    }
    case 'clock': {
      const target = fields.target('target');
      const { skewMs } = fields.duration('skew', {
        least: -faultLimits.skewMsMax,
        most: faultLimits.skewMsMax,
      });
      if (skewMs === undefined || skewMs === 0)
        throw new FaultError(fields.path('skew'), 'must be a time: 10s sets the clock ahead, -10s behind');
      return { kind, target, skewMs };
    }
    case 'certificate':
      return { kind, target: fields.target('target') };
    case 'dns':
      return parseDns(fields);
    case 'podKill':
      return parsePodKill(fields);
    case 'podPartition':
    case 'podDelay':
      return parsePodNetworkFault(kind, fields);
    case 'api':
      return parseApiFault(fields);
    default:
      return kind satisfies never;
  }
}

function parsePartition(fields: Fields): Fault {
  const path = fields.path('groups');
  const groups = fields.take('groups');
  const wanted = `must be 2 to ${faultLimits.groupsMax} lists of components: [[etcd-raft-0], [etcd-raft-1, etcd-raft-2]]`;
  if (!Array.isArray(groups) || groups.length < 2 || groups.length > faultLimits.groupsMax)
    throw new FaultError(path, wanted);
  const named = groups.map((group: unknown, index) => {
    if (!Array.isArray(group) || group.length === 0 || group.length > faultLimits.namesMax)
      throw new FaultError(`${path}[${index}]`, `must have 1 to ${faultLimits.namesMax} components`);
    return group.map((name: unknown, place) => requireTarget(name, `${path}[${index}][${place}]`));
  });
  const all = named.flat();
  const twice = all.find((name, index) => all.indexOf(name) !== index);
  if (twice !== undefined) throw new FaultError(path, `${twice} is in two groups`);
  const oneWay = fields.flag('oneWay');
  return { kind: 'partition', groups: named, ...(oneWay ? { oneWay } : {}) };
}

function parseLink(fields: Fields): Fault {
  const blocked = fields.flag('blocked');
  const messages = fields.names('messages', faultLimits.messagesMax);
  const effects: Partial<LinkFault> = {
    ...fields.duration('delay', { most: faultLimits.delayMsMax }),
    ...fields.duration('jitter', { most: faultLimits.delayMsMax }),
    ...fields.rate('lossRate'),
    ...fields.rate('duplicateRate'),
    ...fields.rate('reorderRate'),
    ...fields.bandwidth(),
    ...(blocked ? { blocked } : {}),
  };
  const from = fields.end('from');
  const to = fields.end('to');
  if (from === to && from !== '*') throw new FaultError(fields.path('to'), `${to} has no link to itself`);
  if (Object.keys(effects).length === 0)
    throw new FaultError(
      fields.path('blocked'),
      'this fault has no effect: set delay, jitter, lossRate, duplicateRate, reorderRate, bandwidth or blocked',
    );
  return { kind: 'link', from, to, ...effects, ...(messages === undefined ? {} : { messages }) };
}

function parseDns(fields: Fields): Fault {
  const target = fields.target('target');
  if (target !== 'dns' && kindOf(target) !== 'dns')
    throw new FaultError(
      fields.path('target'),
      `must be a DNS server (dns-0), or dns for all of them, not ${target}`,
    );
  const delay = fields.duration('delay', { most: faultLimits.delayMsMax });
  const names = fields.names('names', faultLimits.namesMax, 'names: [db, api.example.com]');
  const given = fields.text('answer');
  const answer = dnsAnswers.find((known) => known === given);
  if (given !== undefined && answer === undefined)
    throw new FaultError(
      fields.path('answer'),
      `must be one of ${dnsAnswers.join(', ')}, not ${show(given)}`,
    );
  if (answer === undefined && delay.delayMs === undefined)
    throw new FaultError(
      fields.path('answer'),
      `must be one of ${dnsAnswers.join(', ')}, unless there is a delay`,
    );
  return {
    kind: 'dns',
    target,
    ...delay,
    ...(answer === undefined ? {} : { answer }),
    ...(names === undefined ? {} : { names: names.map((name) => name.toLowerCase().replace(/\.$/, '')) }),
  };
}

function parsePodKill(fields: Fields): Fault {
  const namespace = fields.text('namespace') ?? 'default';
  const selector = fields.text('selector');
  const name = fields.text('name');
  if ((name === undefined) === (selector === undefined))
    throw new FaultError(fields.path('selector'), 'set either a selector (app=web) or a name');
  return {
    kind: 'podKill',
    namespace,
    ...(selector === undefined ? {} : { selector }),
    ...(name === undefined ? {} : { name }),
    ...fields.whole('count', { least: 1, most: faultLimits.podsMax }),
  };
}
