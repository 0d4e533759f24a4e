// Types and builders for the server-side apply test cases that apply-table.test.ts runs.

import type { KindInfo } from '../../src/index.js';

/** One apply or update. If `conflicts` is set, the write must fail with exactly those conflicts. */
export interface Step {
  /** The name of the field manager. */
  readonly manager: string;
  readonly apply?: object;
  readonly update?: object;
  readonly force?: boolean;
  readonly subresource?: string;
  /** The expected conflicts, each as the owning manager and the field path, such as `a .data.x`. */
  readonly conflicts?: readonly string[];
}

/**
 * A test of server-side apply (KEP-555 and structured-merge-diff): a series of
 * writes and the expected result.
 */
export interface ApplyCase {
  readonly name: string;
  readonly kind?: KindInfo;
  readonly steps: readonly Step[];
  /** The expected top-level fields. */
  readonly expected?: object;
  /** The expected managedFields at the end, such as `{ 'a Apply': '.data.x .data.y' }`. */
  readonly owners?: Readonly<Record<string, string>>;
}

export const apply = (manager: string, body: object, options: Partial<Step> = {}): Step => ({
  manager,
  apply: body,
  ...options,
});
export const forceApply = (manager: string, body: object): Step => ({ manager, apply: body, force: true });
export const update = (manager: string, body: object, options: Partial<Step> = {}): Step => ({
  manager,
  update: body,
  ...options,
});
export const withData = (values: Readonly<Record<string, string>>) => ({ data: values });
export const withLabels = (values: Readonly<Record<string, string>>) => ({ metadata: { labels: values } });
export const withFinalizers = (...values: readonly string[]) => ({ metadata: { finalizers: values } });
export const withContainers = (...containers: readonly object[]) => ({ spec: { containers } });
export const withContainerNames = (...names: string[]) => withContainers(...names.map((name) => ({ name })));
export const withPorts = (...servicePorts: readonly object[]) => ({ spec: { ports: servicePorts } });
export const deploymentWith = (spec: object) => ({ spec });
export const withTemplate = (spec: object) => ({ spec: { template: { spec } } });
