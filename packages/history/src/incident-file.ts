import { redactText } from '@kubelab/telemetry/redaction';
import { element, htmlOf, type Markup } from './incident-markup.js';
import { fileStyles, incidentStyles } from './incident-styles.js';
import { headingMarkup, incidentMarkup } from './incident-view.js';
import type { Incident } from './incidents.js';
import { timelineRows } from './timeline.js';

/**
 * Returns an HTML file that needs no cluster, no network and no scripts. It has the sentences and times of
 * the steps, and nothing else of the cluster: no objects, log lines or credentials.
 */
export function incidentFile(recorded: Incident, options: { readonly all: boolean }): string {
  const incident = redactIncident(recorded);
  const footer = element('footer', {}, 'Recorded by kubelab. Times count from the failure.');
  const body = element('main', { class: 'story' }, ...savedIncident(incident, options), footer);
  return htmlFile({ title: `Incident ${incident.id}: ${incident.title}`, body, styles: '' });
}

/** Redacts every string. The tracer does not redact titles, remedies or steps from earlier releases. */
export function redactIncident(recorded: Incident): Incident {
  return JSON.parse(JSON.stringify(recorded), (_key, value: unknown) =>
    typeof value === 'string' ? redactText(value) : value,
  );
}

/** Renders a redacted incident for an element of the class `story`. */
export function savedIncident(incident: Incident, options: { readonly all: boolean }): Markup[] {
  const links = { step: (number: number) => `#step-${number}`, beside: () => [] };
  return [headingMarkup(incident), incidentMarkup(incident, timelineRows(incident, options), links)];
}

/** `styles` is trusted CSS, in addition to that of incidents. */
export function htmlFile({ title, body, styles }: { title: string; body: Markup; styles: string }): string {
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    htmlOf(element('title', {}, title)),
    `<style>${fileStyles}${incidentStyles}${styles}</style>`,
    htmlOf(body),
    '</html>\n',
  ].join('\n');
}
