import type { IncidentStep } from '@kubelab/history/incidents';

/** A line in the list of events below the topology. */
export interface ActivityEntry {
  readonly atMs: number;
  readonly name: string;
  readonly text: string;
  readonly tone: 'good' | 'warn' | 'bad' | 'accent';
  /** How often it happened, if it stands for several equal events. */
  readonly count?: number;
  /** The step that the component `name` records for this event. */
  readonly step?: IncidentStep['kind'];
  /** The page with details, which is linked instead of an incident report. */
  readonly target?: string;
  /** The scheduler that has bound the pods of this event. */
  readonly scheduler?: string | undefined;
}
