import { toSharedText } from '@kubelab/telemetry/redaction';
import { element, htmlOf, type Markup } from './incident-markup.js';
import { incidentStyles, standaloneFileStyles } from './incident-styles.js';
import { headingMarkup, incidentMarkup } from './incident-view.js';
import type { Incident } from './incidents.js';
import { timelineRows } from './timeline.js';

/** Every saved incident has this text near its beginning. */
export const incidentFileSignature = '<main class="incident-report">';

/**
 * Renders an incident report as a standalone HTML file, which needs no cluster, network or scripts. With
 * `all`, repeated timeline entries are not collapsed. The file contains the descriptions and times of the
 * incident's steps (timeline entries), but no objects, variable values or program output.
 */
export function renderIncidentHtml(recordedIncident: Incident, options: { readonly all: boolean }): string {
  const incident = redactIncident(recordedIncident);
  const footer = element('footer', {}, 'Recorded by kubelab. Times count from the failure.');
  const body = element(
    'main',
    { class: 'incident-report' },
    ...savedIncidentMarkup(incident, options),
    footer,
  );
  return renderHtmlDocument({ title: `Incident ${incident.id}: ${incident.title}`, body, styles: '' });
}

/**
 * Returns the form of an incident that can be shared. Every string loses its credentials, and the output of
 * programs and webhooks that it quotes.
 */
export function redactIncident(recordedIncident: Incident): Incident {
  return JSON.parse(JSON.stringify(recordedIncident), (_key, value: unknown) =>
    typeof value === 'string' ? toSharedText(value) : value,
  );
}

/** Renders a redacted incident as markup. The parent element must have the CSS class `incident-report`. */
export function savedIncidentMarkup(incident: Incident, options: { readonly all: boolean }): Markup[] {
  const timelineLinks = { step: (number: number) => `#step-${number}`, related: () => [] };
  return [headingMarkup(incident), incidentMarkup(incident, timelineRows(incident, options), timelineLinks)];
}

/**
 * Wraps markup in a complete HTML document with the incident report's CSS. `styles` is additional CSS, which
 * is not escaped and must be trusted.
 */
export function renderHtmlDocument({
  title,
  body,
  styles,
}: {
  title: string;
  body: Markup;
  styles: string;
}): string {
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    htmlOf(element('title', {}, title)),
    `<style>${standaloneFileStyles}${incidentStyles}${styles}</style>`,
    htmlOf(body),
    '</html>\n',
  ].join('\n');
}
