import type { IncidentStep } from '@kubelab/history/incidents';

/** An entry in the dashboard's activity feed, which is shown below the topology diagram. */
export interface ActivityEntry {
  readonly atMs: number;
  /** The subject of the line, such as a component, a Service or a user. */
  readonly name: string;
  readonly text: string;
  readonly tone: 'good' | 'warn' | 'bad' | 'accent';
  /** The number of occurrences, if this entry merges several identical events. */
  readonly count?: number;
  /** The kind of incident timeline step that matches this event. Used to look up the event's exact time. */
  readonly step?: IncidentStep['kind'];
  /** The entry reports the end of an outage, whose length only the incident report knows. */
  readonly endsOutage?: true;
  /** The URL to which the entry links. By default, the entry links to a related incident report. */
  readonly target?: string;
  /** For an entry about replaced pods, the scheduler instance that was active at the time. */
  readonly scheduler?: string | undefined;
}
