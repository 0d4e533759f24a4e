import { ApiError, matchesAll, parseLabelSelector, type Requirement } from '@kubelab/api';
import { findTraceId, newline, textAt } from '@kubelab/history/log-lines';
import { WireError } from '@kubelab/wire';
import type { Permission, Reader } from '../reader.js';
import type { Query } from '../recorder.js';
import { readPeriod, readString, readWorkload } from '../request-fields.js';
import type { BlockFilter } from '../storage/block.js';
import { kindOf, type Origin } from './lines.js';
import { compileMatcher, type Matcher, matchAllLines } from './matcher.js';
import type { LogPart } from './store.js';

const podFields = ['namespace', 'pod', 'container', 'node', 'selector', 'owner'] as const;

/** The parsed filter of a log query, combined with the permissions of the requesting user. */
export interface Selection {
  /** Whether to search the logs of pods or of components. Undefined: both. */
  readonly sourceType: LogPart['sourceType'] | undefined;
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly matcher: Matcher;
  /** Whether the filter selects the lines that this container or component wrote. */
  selects(origin: Origin): boolean;
  /**
   * A fast pre-check that skips most blocks from other containers or components. Absent if the query does not
   * filter by name.
   */
  readonly maySelect?: BlockFilter | undefined;
  mayRead(origin: Origin): Promise<boolean>;
}

export const selectAll: Selection = {
  sourceType: undefined,
  sinceMs: 0,
  untilMs: Number.POSITIVE_INFINITY,
  matcher: matchAllLines,
  selects: () => true,
  mayRead: async () => true,
};

/** Throws WireError if the filter is invalid, or names something that the reader may not see. */
export async function parseSelection({ fields, reader }: Query): Promise<Selection> {
  const readFilterField = (name: string) => readString(fields, name) || undefined;
  const [namespace, pod, container, node, selector] = podFields.map(readFilterField);
  const owner = readWorkload(fields, 'owner');
  const component = readFilterField('component');
  const requirements = parseSelector(selector ?? '');
  const matcher = createTextMatcher(readFilterField('grep'), readFilterField('traceId'));
  const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY } = readPeriod(fields);
  const sourceType = resolveSourceType(readFilterField('of'), {
    pods: podFields.some((name) => readFilterField(name) !== undefined),
    components: component !== undefined,
  });
  if (sourceType === 'components') reader.requireOperator('the logs of components');
  if (namespace !== undefined) await reader.require(permissionOf({ namespace, name: pod }));
  // `component` is either a kind, such as "scheduler", or an instance name, such as "scheduler-0".
  const instance = component !== undefined && kindOf(component) !== component ? component : undefined;
  const matches = (filterValue: string | undefined, value: string) =>
    filterValue === undefined || filterValue === value;
  return {
    sourceType: reader.isOperator ? sourceType : 'pods',
    sinceMs,
    untilMs,
    matcher,
    maySelect: createOriginFilter(pod ?? owner ?? node ?? instance ?? container ?? namespace),
    selects: (origin) => {
      if ('component' in origin)
        return (
          sourceType !== 'pods' &&
          (matches(component, origin.component) || component === kindOf(origin.component))
        );
      return (
        sourceType !== 'components' &&
        matches(namespace, origin.namespace) &&
        matches(pod, origin.pod) &&
        matches(container, origin.container) &&
        matches(node, origin.node) &&
        (owner === undefined || origin.owners.includes(owner)) &&
        matchesAll(requirements, origin.labels)
      );
    },
    mayRead: (origin) => mayRead(reader, origin),
  };
}

function createOriginFilter(name: string | undefined): BlockFilter | undefined {
  if (name === undefined) return undefined;
  const json = JSON.stringify(name);
  return (data, bodyOffset) =>
    data.toString('utf8', bodyOffset, data.indexOf(newline, bodyOffset)).includes(json);
}

function resolveSourceType(
  sourceType: string | undefined,
  isFilteredBy: Record<LogPart['sourceType'], boolean>,
): Selection['sourceType'] {
  if (sourceType !== undefined && sourceType !== 'pods' && sourceType !== 'components')
    throw new WireError('invalidArgument', `'of' must be "pods" or "components"`);
  const types = (['pods', 'components'] as const).filter((type) => type === sourceType || isFilteredBy[type]);
  if (types.length > 1)
    throw new WireError('invalidArgument', 'a filter selects either pods or components, not both');
  return types[0];
}

function parseSelector(selector: string): Requirement[] {
  try {
    return parseLabelSelector(selector);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new WireError('invalidArgument', `'selector': ${error.message}`);
  }
}

function createTextMatcher(grep = '', traceId: string | undefined): Matcher {
  const matcher = compileMatcher(grep);
  if (traceId === undefined) return matcher;
  if (!/^[0-9a-f]{32}$/i.test(traceId))
    throw new WireError('invalidArgument', `'traceId' must be 32 hexadecimal digits`);
  const id = traceId.toLowerCase();
  const traceIdMatcher = compileMatcher(`(?i)${id}`);
  return async (body, from, slicer) => {
    const lineStarts = (await traceIdMatcher(body, from, slicer)).filter(
      (start) => findTraceId(textAt(body, start)) === id,
    );
    if (lineStarts.length === 0) return lineStarts;
    const matching = new Set(await matcher(body, from, slicer));
    return lineStarts.filter((start) => matching.has(start));
  };
}

/**
 * Whether the user may read the origin's logs. Cluster-wide permission is checked first, because its result
 * applies to many pods.
 */
async function mayRead(reader: Reader, origin: Origin): Promise<boolean> {
  if ('component' in origin) return reader.isOperator;
  const { namespace, pod: name } = origin;
  for (const scope of [{}, { namespace }, { namespace, name }])
    if (await reader.isAllowed(permissionOf(scope))) return true;
  return false;
}

function permissionOf(scope: Pick<Permission, 'namespace' | 'name'>): Permission {
  return { verb: 'get', group: '', resource: 'pods', subresource: 'log', ...scope };
}
