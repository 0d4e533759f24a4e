import { redactText } from '@kubelab/telemetry/redaction';
import type { Incident } from './incidents.js';
import { storyRows } from './story.js';
import { element, htmlOf } from './story-markup.js';
import { fileStyles, storyStyles } from './story-styles.js';
import { headingMarkup, storyMarkup } from './story-view.js';

/**
 * Returns an HTML file that needs no cluster, no network and no scripts. It has the sentences and times of
 * the steps, and nothing else of the cluster: no objects, log lines or credentials.
 */
export function storyFile(recorded: Incident, options: { readonly all: boolean }): string {
  // Titles, remedies and the steps that earlier releases recorded have not passed the tracer's filter.
  const incident: Incident = JSON.parse(JSON.stringify(recorded), (_key, value: unknown) =>
    typeof value === 'string' ? redactText(value) : value,
  );
  const links = { step: (number: number) => `#step-${number}`, beside: () => [] };
  const body = element(
    'main',
    { class: 'story' },
    headingMarkup(incident),
    storyMarkup(incident, storyRows(incident, options), links),
    element('footer', {}, 'Recorded by kubelab. Times count from the failure.'),
  );
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    htmlOf(element('title', {}, `Incident ${incident.id}: ${incident.title}`)),
    `<style>${fileStyles}${storyStyles}</style>`,
    htmlOf(body),
    '</html>\n',
  ].join('\n');
}
