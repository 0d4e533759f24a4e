import { NetworkError } from '@kubelab/world';

/** A refusal from a network that knows that the server's whole machine does not run. */
export class MachineDownError extends NetworkError {
  /** For example `machine-1`. */
  readonly machine: string;

  constructor(machine: string) {
    super('refused', `${machine} is down`);
    this.machine = machine;
  }
}
