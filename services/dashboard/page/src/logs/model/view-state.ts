import type { LogFilter } from '@kubelab/history/logs';

const podFields = ['namespace', 'pod', 'container', 'node', 'owner', 'selector'] as const;
const textFields = ['component', ...podFields, 'grep', 'traceId'] as const;
const timeFields = ['sinceMs', 'untilMs'] as const;

/**
 * The filters of the dashboard's Logs view. The `of` filter selects pod logs or component logs. The URL's
 * query uses the same names: `#/logs?namespace=default&pod=web-1`.
 */
export interface LogViewState extends LogFilter {
  /** Stops polling for new lines. Polling also stops if `untilMs` is set. */
  readonly paused?: true | undefined;
}

/** Ignores invalid values, such as a time that is not a number. */
export function parseLogViewState(query: URLSearchParams): LogViewState {
  const getParameter = (name: string) => query.get(name) || undefined;
  const getTimeParameter = (name: string) =>
    /^\d{1,15}(\.\d+)?$/.test(getParameter(name) ?? '') ? Number(getParameter(name)) : undefined;
  return {
    of: (['pods', 'components'] as const).find((name) => name === getParameter('of')),
    ...Object.fromEntries(textFields.map((name) => [name, getParameter(name)])),
    ...Object.fromEntries(timeFields.map((name) => [name, getTimeParameter(name)])),
    paused: getParameter('paused') === 'true' ? true : undefined,
  };
}

export function logsLink(state: LogViewState): string {
  const definedEntries = Object.entries(state).filter(([, value]) => value !== undefined && value !== '');
  const text = new URLSearchParams(definedEntries.map(([name, value]) => [name, String(value)])).toString();
  return text === '' ? '#/logs' : `#/logs?${text}`;
}

/**
 * Merges changes into the state. Pod filters and component filters are mutually exclusive, so setting one
 * kind clears the other.
 */
export function applyViewChanges(state: LogViewState, changes: LogViewState): LogViewState {
  const clearedPodFields = Object.fromEntries(podFields.map((name) => [name, undefined]));
  if (changes.component || changes.of === 'components')
    return { ...state, ...clearedPodFields, of: undefined, ...changes };
  if (changes.of === 'pods' || podFields.some((name) => changes[name]))
    return { ...state, component: undefined, of: undefined, ...changes };
  if ('of' in changes) return { ...state, ...clearedPodFields, component: undefined, ...changes };
  return { ...state, ...changes };
}

/** Returns the kind of sources that the filter selects, or undefined for both kinds. */
export function kindOfSources(filter: LogFilter): LogFilter['of'] {
  if (filter.component !== undefined) return 'components';
  return podFields.some((name) => filter[name] !== undefined) ? 'pods' : filter.of;
}

const ignoreCaseFlag = '(?i)';

/** Returns the regular expression that finds a text, ignoring case. */
export function toSearchPattern(text: string): string {
  return text === '' ? '' : `${ignoreCaseFlag}${text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`;
}

/** The reverse of `toSearchPattern`. Returns undefined for other regular expressions. */
export function fromSearchPattern(grep = ''): string | undefined {
  const text = grep.slice(ignoreCaseFlag.length).replace(/\\(.)/gs, '$1');
  return toSearchPattern(text) === grep ? text : undefined;
}
