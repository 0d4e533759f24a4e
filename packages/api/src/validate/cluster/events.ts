import type { Event } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validatePathSegment, validateQualifiedName } from '../formats.js';

const immutableFields = [
  'involvedObject',
  'reason',
  'message',
  'source',
  'firstTimestamp',
  'lastTimestamp',
  'count',
  'type',
  'eventTime',
  'action',
  'related',
] as const;

export const coreEventValidator: Validator<Event> = {
  nameFormat: validatePathSegment,
  check: (event) => checkEvent(event, 'reportingComponent'),
};

/** Events in events.k8s.io have stricter rules: an update may only change the series (KEP-383). */
export const eventValidator: Validator<Event> = {
  requiresQualifiedFinalizers: true,
  check(event, old) {
    checkEvent(event, 'reportingController');
    const series = event.ifSet('series');
    // The second argument of `invalid` is the value that the error prints. Kubernetes prints an empty string
    // in these errors.
    if (series !== undefined && series.at('count').number < 2)
      series.at('count').invalid('should be at least 2', '');
    series?.requireField('lastObservedTime');
    if (old !== undefined) {
      for (const name of immutableFields) event.at(name).immutable(old[name]);
      event.at('reportingComponent').withErrorPath('reportingController').immutable(old.reportingComponent);
      event.at('reportingInstance').immutable(old.reportingInstance);
      return;
    }
    event.requireField('eventTime');
    const type = event.at('type');
    if (type.text !== 'Normal' && type.text !== 'Warning')
      type.invalid(`has invalid value: ${type.text}`, '');
    for (const name of ['firstTimestamp', 'lastTimestamp', 'count'] as const)
      event.ifSet(name)?.invalid('needs to be unset', '');
    if (Object.keys(event.at('source').fields).length > 0)
      event.at('source').invalid('needs to be unset', '');
  },
};

function checkEvent(event: FieldCursor<Event>, reporterField: string): void {
  const { eventTime, metadata } = event.fields;
  const involvedNamespace = event.at('involvedObject').at('namespace');
  const namespace = metadata?.namespace ?? 'default';
  // Events about cluster-wide objects belong in these namespaces.
  const allowedNamespaces = eventTime === undefined ? ['default'] : ['default', 'kube-system'];
  const namespaceMatches =
    involvedNamespace.text === ''
      ? allowedNamespaces.includes(namespace)
      : eventTime !== undefined || involvedNamespace.text === namespace;
  if (!namespaceMatches) involvedNamespace.invalid('does not match event.namespace');
  if (eventTime === undefined) return;
  const reporter = event.at('reportingComponent').withErrorPath(reporterField);
  if (reporter.text === '') reporter.required();
  reporter.checkFormat(validateQualifiedName);
  for (const name of ['reportingInstance', 'action', 'reason'] as const)
    checkLength(event.requireField(name), 128);
  checkLength(event.ifSet('message'), 1024);
}

function checkLength(field: FieldCursor<string> | undefined, max: number): void {
  if (field !== undefined && Buffer.byteLength(field.text) > max)
    field.invalid(`can have at most ${max} characters`, '');
}
