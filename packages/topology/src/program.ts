// Supports running a user's program, such as a custom scheduler, in place of one of kubelab's components.

import type { Flags, InstanceContext, Program } from './contract.js';

/** Returns the path at which the user's program is mounted in a container. The file keeps its name. */
export const mountedPathOf = ({ path }: Program): string => `/program/${path.split('/').at(-1)}`;

/** Returns the flags with which an instance runs the user's program, or no flags if none is configured. */
export function programFlags({
  instanceSettings: { program },
  topology,
  dataDirectory,
}: InstanceContext): Flags {
  if (program === undefined) return {};
  return {
    program: topology.containers === true ? mountedPathOf(program) : program.path,
    // Escapes dollar signs, which docker compose would expand as variables.
    'program-args': JSON.stringify(program.args).replaceAll('$', '\\u0024'),
    'program-dir': topology.containers === true ? '/run/kubelab/program' : dataDirectory,
    // After the program fails, the process that runs it stays up this long to report why. The supervisor
    // cannot read the output of a container that has exited.
    'program-failure-ms': topology.containers === true ? '5000' : undefined,
  };
}
