import type { LogFilter, LogLine } from '@kubelab/history/logs';
import type { QueryLogs } from './pages.js';

const namesMax = 8;

export interface EmptyResultExplanation {
  readonly message: string;
  /** The user has named a source that has no lines at all. */
  readonly isUnknownSource: boolean;
}

/**
 * Explains why `kubelab logs` found no lines, by querying again with fewer filters. `components` lists the
 * names of the cluster's components.
 */
export async function explainNoLines(
  queryLogs: QueryLogs,
  filter: LogFilter,
  components: readonly string[],
): Promise<EmptyResultExplanation> {
  const { sinceMs, untilMs, grep, traceId, ...sourceFilter } = filter;
  const hasLineFilters = [sinceMs, untilMs, grep, traceId].some((value) => value !== undefined);
  const [lastLine] = hasLineFilters ? (await queryLogs({ ...sourceFilter, limit: 1 })).lines : [];
  if (lastLine !== undefined) {
    const message = `no line matches; without --since, --until, --grep and --trace, the last line is from ${new Date(lastLine.timeMs).toISOString()}`;
    const searchesForField = sourceFilter.of !== 'pods' && grep?.includes('=') === true;
    const hint = searchesForField
      ? '. Components write JSON, so search for "name":"value" instead of name=value'
      : '';
    return { message: `${message}${hint}`, isUnknownSource: false };
  }
  const { component, pod, owner, node, container } = sourceFilter;
  if (component !== undefined) {
    const isUnknownSource = /-\d+$/.test(component) && !components.includes(component);
    const message = isUnknownSource
      ? `unknown component '${component}'; choose from: ${components.join(', ')}`
      : `no logs from ${component} are stored`;
    return { message, isUnknownSource };
  }
  const namesSpecificSource = [pod, owner, node, container].some((name) => name !== undefined);
  return {
    message: `no lines${describeSourceFilter(sourceFilter)} are stored${await suggestSources(queryLogs, sourceFilter)}`,
    isUnknownSource: namesSpecificSource,
  };
}

function describeSourceFilter({ pod, owner, node, container, selector, namespace }: LogFilter): string {
  const parts = [
    container && `of container ${container}`,
    pod && `of pod/${pod}`,
    owner && `of ${owner}`,
    node && `of pods on ${node}`,
    selector && `with the labels ${selector}`,
    namespace && `in namespace ${namespace}`,
  ];
  return parts.map((part) => (part === undefined ? '' : ` ${part}`)).join('');
}

async function suggestSources(queryLogs: QueryLogs, sourceFilter: LogFilter): Promise<string> {
  const findNames = async (overrides: LogFilter, nameOf: (line: LogLine) => string | undefined) => {
    const { lines } = await queryLogs({ ...sourceFilter, ...overrides });
    return [...new Set(lines.flatMap((line) => nameOf(line) ?? []))].reverse();
  };
  const formatNames = (names: readonly string[]) =>
    `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? ', ...' : ''}`;
  const { container, namespace, pod } = sourceFilter;
  const containers =
    container === undefined ? [] : await findNames({ container: undefined }, (line) => line.container);
  if (containers.length > 0) return `; containers with lines: ${formatNames(containers)}`;
  const otherNamespaces =
    namespace === undefined ? [] : await findNames({ namespace: undefined }, (line) => line.namespace);
  if (otherNamespaces.length > 0) return `; try -n ${otherNamespaces[0]}, or -A`;
  if (pod !== undefined) {
    const owner = `deployment/${pod}`;
    if ((await findNames({ pod: undefined, owner }, (line) => line.pod)).length > 0) return `; try ${owner}`;
  }
  const { lines } = await queryLogs({ of: 'pods' });
  const pods = [...new Set(lines.map((line) => `${line.namespace}/${line.pod}`))].reverse();
  const similarPods = pods.filter((name) => pod !== undefined && name.includes(pod));
  const hint =
    pods.length === 0
      ? ''
      : `; pods with recent lines: ${formatNames([...new Set([...similarPods, ...pods])])}`;
  return pod === undefined ? hint : `${hint}; 'kubelab status' lists the components`;
}
