import { isObject, type KubeObject } from '@kubelab/api';
import type { ObjectIdentity } from './contract.js';

/**
 * Selects objects, or one field and its subfields, that are ignored both when runs are compared and when
 * a run waits for the cluster to become idle.
 */
export interface IgnoreRule {
  readonly resource: RegExp;
  readonly name: RegExp;
  readonly path: RegExp | undefined;
}

export function escapeRegExp(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}

/** Parses `RESOURCE[/NAME][:.PATH]`, in which `*` matches anything. Returns undefined for other forms. */
export function parseIgnore(text: string): IgnoreRule | undefined {
  const [, resource, name = '*', path] =
    /^([a-z0-9.*-]+)(?:\/([^/\s:]+(?::[^/\s:.][^/\s:]*)*))?(?::(\..+))?$/.exec(text) ?? [];
  if (resource === undefined) return undefined;
  const globToRegExp = (glob: string, endPattern: string) =>
    new RegExp(`^${glob.split(/\*+/).map(escapeRegExp).join('.*')}${endPattern}`);
  return {
    resource: globToRegExp(resource, '($|\\.)'),
    name: globToRegExp(name, '$'),
    path: path === undefined ? undefined : globToRegExp(path, '($|[.[])'),
  };
}

/**
 * Always ignored: bookkeeping data, and arbitrary values assigned by the cluster. If such a value happened to
 * be equal in all fault-free runs, it would cause false differences.
 */
export const builtInIgnores: readonly IgnoreRule[] = [
  'events',
  'ipaddresses.networking.k8s.io',
  '*:.metadata.managedFields',
  '*:.metadata.resourceVersion',
  '*:.metadata.generation',
  '*:.metadata.annotations.endpoints.kubernetes.io/last-change-trigger-time',
  '*:.metadata.annotations.tracing.k8s.io/*',
  'pods:.metadata.annotations.scheduler.kubelab.dev/*',
  'nodes:.status.conditions[*].lastHeartbeatTime',
  'nodes:.status.images',
  'pods:.status.*.containerID',
].flatMap((text) => parseIgnore(text) ?? []);

/** Returns the patterns of the object's ignored fields, or `all`. */
export function ignoredFieldsOf(
  ignores: readonly IgnoreRule[],
  target: ObjectIdentity,
): readonly RegExp[] | 'all' {
  const paths = ignores
    .filter(
      ({ resource, name }) => resource.test(target.resource) && name.test(target.name || target.generateName),
    )
    .map(({ path }) => path);
  return paths.every((path) => path !== undefined) ? paths : 'all';
}

export const leaseResource = 'leases.coordination.k8s.io';
/** A Lease with a longer duration is treated as one of the operator's own locks, not as leader election. */
const electionSecondsMax = 300;

/** Whether the object serves a leader election or a heartbeat. */
export function isHeartbeat(resource: string, object: KubeObject): boolean {
  if (object.metadata.annotations?.['control-plane.alpha.kubernetes.io/leader'] !== undefined) return true;
  if (resource !== leaseResource) return false;
  const seconds = 'spec' in object && isObject(object.spec) ? object.spec.leaseDurationSeconds : undefined;
  return typeof seconds !== 'number' || seconds <= electionSecondsMax;
}
