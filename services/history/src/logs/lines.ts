// Describes the stored blocks of log lines. `@kubelab/history/log-lines` decodes their lines.

import type { ContainerOrigin } from '@kubelab/history/container-logs';
import type { LogLine } from '@kubelab/history/logs';
import { parseInstanceName } from '@kubelab/topology';
import type { BlockHead } from '../storage/block.js';

export interface ComponentOrigin {
  /** The instance, such as `scheduler-0`. */
  readonly component: string;
}

export interface PodOrigin extends ContainerOrigin {
  readonly node: string;
}

/**
 * The component or container that wrote a block of log lines. The body of a block is its origin as a line of
 * JSON, then the lines.
 */
export type Origin = ComponentOrigin | PodOrigin;

export interface LinesHead extends BlockHead {
  /** A number that sorts blocks by arrival across the whole log store. */
  readonly order: number;
}

/** Returns the kind of a component, such as `kubelet` for `node-1`. */
export function kindOf(instance: string): string {
  return parseInstanceName(instance)?.description.kind ?? instance;
}

/** The size of a line in a response, with its comma. */
export function jsonBytes(line: LogLine): number {
  return Buffer.byteLength(JSON.stringify(line)) + 1;
}
