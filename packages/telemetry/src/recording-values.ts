import type { RecordedIncident, RecordingEntry } from './recording.js';
import { toSharedError, toSharedText, withoutProxiedPath } from './redaction/shared-texts.js';

/**
 * Returns an entry as a recording stores it. Entries have no message bodies or objects, so a user's values
 * could appear only in errors, in the paths of proxied requests, and in the sentences of incidents.
 */
export function withoutValues(entry: RecordingEntry): RecordingEntry {
  if ('message' in entry) {
    const { message } = entry;
    const [kind, key] = [withoutProxiedPath(message.kind), withoutProxiedPath(message.key)];
    return { ...entry, message: { ...message, kind, key } };
  }
  if ('span' in entry) {
    const { span } = entry;
    const path = span.attributes['url.path'];
    const attributes =
      typeof path === 'string'
        ? { ...span.attributes, 'url.path': withoutProxiedPath(path) }
        : span.attributes;
    return { ...entry, span: { ...span, attributes, error: toSharedError(span.error) } };
  }
  if (!('note' in entry)) return entry;
  const { note, incident } = entry;
  return { ...entry, note: toSharedText(note), ...(incident && { incident: toSharedIncident(incident) }) };
}

function toSharedIncident(incident: RecordedIncident): RecordedIncident {
  return {
    ...incident,
    title: toSharedText(incident.title),
    outcome: incident.outcome && toSharedText(incident.outcome),
    events: incident.events.map((event) => ({ ...event, text: toSharedText(event.text) })),
  };
}
