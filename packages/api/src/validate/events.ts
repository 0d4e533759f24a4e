import type { FieldError, KubeObject } from '../contract.js';
import { isObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { immutableErrors, qualifiedNameErrors } from './common.js';
import { allErrors, errorsOfEach } from './error-lists.js';

const textLengthMax = 128;
const fixedFields = [
  'action',
  'eventTime',
  'note',
  'reason',
  'regarding',
  'related',
  'reportingController',
  'reportingInstance',
  'type',
];
/** Errors name the fields as core/v1 does. */
const coreNames: Readonly<Record<string, string>> = { note: 'message', regarding: 'involvedObject' };

/** Events in events.k8s.io have stricter rules than those in core: only their series changes (KEP-383). */
export function eventErrors(event: KubeObject, old: KubeObject | undefined): FieldError[] {
  if (old !== undefined)
    return allErrors(
      errorsOfEach(fixedFields, (name) => immutableErrors(coreNames[name] ?? name, event[name], old[name])),
      seriesErrors(event.series),
    );
  const errors: FieldError[] = [];
  if (event.eventTime === undefined) errors.push(fieldErrors.required('eventTime'));
  for (const field of ['reportingController', 'reportingInstance', 'action', 'reason']) {
    const value = event[field];
    if (typeof value !== 'string' || value === '') errors.push(fieldErrors.required(field));
    else if (field === 'reportingController') errors.push(...qualifiedNameErrors(value, field));
    else if (value.length > textLengthMax)
      errors.push(fieldErrors.invalid(field, '', `can have at most ${textLengthMax} characters`));
  }
  if (event.type !== 'Normal' && event.type !== 'Warning')
    errors.push(fieldErrors.invalid('type', '', `has invalid value: ${String(event.type ?? '')}`));
  const { namespace = '' } = isObject(event.regarding) ? event.regarding : {};
  // Events about cluster-scoped objects belong in these namespaces. All others may be anywhere.
  if (namespace === '' && !['default', 'kube-system'].includes(event.metadata.namespace ?? ''))
    errors.push(fieldErrors.invalid('involvedObject.namespace', '', 'does not match event.namespace'));
  return allErrors(errors, seriesErrors(event.series));
}

function seriesErrors(series: unknown): FieldError[] {
  if (!isObject(series)) return [];
  return allErrors(
    Number(series.count ?? 0) < 2 ? [fieldErrors.invalid('series.count', '', 'should be at least 2')] : [],
    series.lastObservedTime === undefined ? [fieldErrors.required('series.lastObservedTime')] : [],
  );
}
