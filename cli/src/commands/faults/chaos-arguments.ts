import { apiEffects, type Fault, FaultError, faultKinds, parseFault } from '@kubelab/chaos';
import { UsageError } from '@kubelab/terminal';

/** The options as the user typed them. */
export interface FaultOptions {
  readonly duration?: string;
  readonly wholeNode?: boolean;
  readonly oneWay?: boolean;
  readonly drop?: readonly string[];
  readonly messages?: readonly string[];
  readonly block?: boolean;
  readonly delay?: string;
  readonly jitter?: string;
  readonly loss?: string;
  readonly duplicate?: string;
  readonly reorder?: string;
  readonly bandwidth?: string;
  readonly fsyncDelay?: string;
  readonly full?: boolean;
  readonly skew?: string;
  readonly count?: number;
  readonly answer?: string;
  readonly names?: readonly string[];
  readonly user?: string;
  readonly group?: string;
  readonly serviceAccount?: string;
  readonly userAgent?: string;
  readonly verbs?: readonly string[];
  readonly resource?: string;
  readonly namespace?: string;
  /** The fault's field `name`. The flag `--name` chooses the cluster. */
  readonly objectName?: string;
  readonly skip?: number;
  readonly code?: number;
  readonly retryAfterSeconds?: number;
  readonly revision?: number;
}

/** Other kinds refuse these options, because a fault that ignored them would hit more than was meant. */
const apiOptions = [
  'user',
  'group',
  'serviceAccount',
  'userAgent',
  'verbs',
  'resource',
  'namespace',
  'objectName',
  'skip',
  'code',
  'retryAfterSeconds',
  'revision',
] as const;

/**
 * Converts arguments such as `partition etcd-raft-0 / etcd-raft-1,etcd-raft-2` or `link etcd-raft-0 '*'`,
 * with their options, to a fault. Throws UsageError.
 */
export function faultOf(words: readonly string[], options: FaultOptions): Fault {
  const [first = '', ...rest] = words;
  const kind = nameAmong(faultKinds, first);
  const misplaced = kind === 'api' ? undefined : apiOptions.find((name) => options[name] !== undefined);
  if (misplaced !== undefined) {
    const hint = misplaced === 'namespace' ? '; write pods as NAMESPACE/NAME or NAMESPACE/SELECTOR' : '';
    throw new UsageError(`--${hyphenated(misplaced)} is only for faults of the kind api${hint}`, 2);
  }
  try {
    return parseFault(
      { ...faultFields(kind, rest, options), ...given({ duration: options.duration }) },
      faultKinds.some((known) => known === kind) ? kind : 'fault',
    );
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    throw new UsageError(error.message, 2);
  }
}

function faultFields(kind: string, rest: readonly string[], options: FaultOptions): object {
  switch (kind) {
    case 'partition':
      return { kind, groups: groupsOf(rest), ...given({ oneWay: options.oneWay }) };
    case 'link':
      return linkOf(rest, options);
    case 'disk':
      return {
        kind,
        target: rest.join(' '),
        ...given({ fsyncDelay: options.fsyncDelay, full: options.full }),
      };
    case 'clock':
      return { kind, target: rest.join(' '), ...given({ skew: options.skew }) };
    case 'dns': {
      const { delay, answer, names } = options;
      return { kind, target: rest.join(' '), ...given({ delay, answer, names }) };
    }
    case 'pod':
    case 'podKill':
      return { kind: 'podKill', ...podsOf(rest), ...given({ count: options.count }) };
    case 'podPartition':
    case 'podDelay': {
      const [from, to, ...more] = rest.filter((word) => word !== '/');
      if (to === undefined || more.length > 0)
        throw new UsageError(`${hyphenated(kind)} needs two sets of pods, such as: db-0 shop/app=db`, 2);
      return { kind, from, to, ...options };
    }
    case 'api': {
      const effect = nameAmong(apiEffects, rest.join(' '));
      if (!apiEffects.some((known) => known === effect))
        throw new UsageError(`api needs one effect after it: ${apiEffects.map(hyphenated).join(', ')}`, 2);
      const { objectName, ...others } = options;
      return { kind, effect, ...others, name: objectName };
    }
    default:
      return { kind, target: rest.join(' '), ...given({ wholeNode: options.wholeNode }) };
  }
}

/** The command line also accepts `lose-answer` for `loseAnswer`. Returns an unknown word as it is. */
function nameAmong(names: readonly string[], word: string): string {
  return names.find((name) => hyphenated(name) === word) ?? word;
}

function hyphenated(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Parses groups of components: `a,b / c` or `a,b c`. `active scheduler` is one name. */
function groupsOf(words: readonly string[]): string[][] {
  const text = words.join(' ').replaceAll(/\bactive\s+/g, 'active_');
  const parts = text.split(text.includes('/') ? '/' : /\s+/);
  const nameOf = (name: string) => name.trim().replace('active_', 'active ');
  return parts.map((part) =>
    part
      .split(',')
      .map(nameOf)
      .filter((name) => name !== ''),
  );
}

function linkOf(words: readonly string[], options: FaultOptions): object {
  const joined = words
    .join(' ')
    .replaceAll(/\bactive\s+/g, 'active_')
    .split(/\s+/);
  const [from, to] = joined.map((name) => name.replace('active_', 'active '));
  const { drop, messages, block, delay, jitter, bandwidth, loss, duplicate, reorder } = options;
  return {
    kind: 'link',
    from,
    to,
    ...given({ delay, jitter, bandwidth, lossRate: loss, duplicateRate: duplicate, reorderRate: reorder }),
    ...given({ messages: drop ?? messages }),
    ...(drop !== undefined || block === true ? { blocked: true } : {}),
  };
}

/** Parses a selection of pods: `default/app=web`, `web-0` or `prod/web-0`. */
function podsOf(words: readonly string[]): object {
  const text = words.join(' ');
  const [, namespace = 'default', what = ''] = /^(?:([^/=]+)\/)?(.*)$/.exec(text) ?? [];
  const isName = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/.test(what);
  return { namespace, ...(isName ? { name: what } : { selector: what }) };
}

/** Returns the options that have a value. */
function given(options: Readonly<Record<string, unknown>>): object {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}
