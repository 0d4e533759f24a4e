import { formatTimeSpan } from '@kubelab/history/incident-text';
import { type BoundedSpan, totalDurationMs } from '../model/spans.js';

const namesMax = 3;

/** Returns `a, b and c`, or `a, b and 5 others`. */
export function listText(names: readonly string[]): string {
  const shownNames =
    names.length > namesMax
      ? [...names.slice(0, namesMax - 1), `${names.length - namesMax + 1} others`]
      : names;
  return shownNames.length < 2
    ? shownNames.join('')
    : `${shownNames.slice(0, -1).join(', ')} and ${shownNames.at(-1)}`;
}

/** Returns `4.2 s`, `at least 4.2 s in total` or `4.2 s so far`. `qualifier` goes before the number. */
export function durationText(spans: readonly BoundedSpan[], nowMs: number, qualifier = ''): string {
  const bound = spans.some(({ isLowerBound }) => isLowerBound) ? 'at least ' : '';
  const totalSuffix = spans.length > 1 ? ' in total' : '';
  return `${bound}${qualifier}${formatTimeSpan(totalDurationMs(spans, nowMs))}${totalSuffix}${spans.some(({ toMs }) => toMs > nowMs) ? ' so far' : ''}`;
}

/** Returns `Service web` or `Services web and shop/db`. */
export function servicesText(services: readonly string[]): string {
  const names = services.map((service) => service.replace(/^default\//, ''));
  return `${names.length === 1 ? 'Service' : 'Services'} ${listText(names)}`;
}
