import type { StepCause, Subject } from '@kubelab/telemetry';
import { timingErrorMs } from './tolerances.js';

/** Returns an inferred cause that counts only if no earlier cause in its list is found. */
export function guess(kind: StepCause['kind'], subject: Subject, withinMs?: number): StepCause {
  return { kind, subject, withinMs, inferred: true, otherwise: true };
}

/** Returns the commands and faults that may have killed or paused a process. */
export function signalsTo(name: string): StepCause[] {
  return [
    guess('command.given', `component/${name}`, timingErrorMs),
    guess('fault.injected', `process/${name}`, timingErrorMs),
  ];
}
