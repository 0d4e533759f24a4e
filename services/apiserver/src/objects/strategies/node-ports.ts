import { FlagError } from '@kubelab/component';
import { parsePortRange, portsIn } from '@kubelab/topology';

const nodePortMin = 30_000;
const nodePortMax = 32_767;
export const nodePortRangeDefault = { first: nodePortMin, last: nodePortMax };

/**
 * Controls how NodePorts are assigned automatically. A Service can still request any free NodePort
 * explicitly.
 */
export interface NodePortPolicy {
  /**
   * NodePorts that are assigned first, in order, to TCP ports. Other protocols get a preferred NodePort only
   * if no other is free.
   */
  readonly preferred: readonly number[];
  /** NodePorts that are never assigned automatically. */
  readonly reserved: readonly number[];
  /** The allowed range of all NodePorts, including explicit ones. Default: 30000 to 32767. */
  readonly range?: { readonly first: number; readonly last: number };
}

/** Reads a flag with ports and ranges, such as `30080-30099,31080`. Throws FlagError. */
export function readNodePorts(flag: string, entries: readonly string[]): number[] {
  return entries.flatMap((entry) => {
    const range = parsePortRange(entry);
    if (range !== undefined && range.first >= nodePortMin && range.last <= nodePortMax) return portsIn(range);
    throw new FlagError(
      `--${flag} takes ports and ranges within ${nodePortMin}-${nodePortMax}, not '${entry}'`,
    );
  });
}
