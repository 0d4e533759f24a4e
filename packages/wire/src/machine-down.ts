import { NetworkError } from '@kubelab/world';

/** A refused connection, where the server's whole machine is known to be down, not only its process. */
export class MachineDownError extends NetworkError {
  /** For example `machine-1`. */
  readonly machine: string;

  constructor(machine: string) {
    super('refused', `${machine} is down`);
    this.machine = machine;
  }
}
