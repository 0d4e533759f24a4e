import type { KindInfo } from '../../src/index.js';

/** One write. With `conflicts`, it must be rejected because of these fields, and change nothing. */
export interface Step {
  /** The name of the field manager. */
  readonly by: string;
  readonly apply?: object;
  readonly update?: object;
  readonly force?: boolean;
  readonly subresource?: string;
  /** Each as `MANAGER PATH`. */
  readonly conflicts?: readonly string[];
}

/**
 * A test of server-side apply (KEP-555 and structured-merge-diff): a series of
 * writes and the expected result.
 */
export interface Row {
  readonly name: string;
  readonly kind?: KindInfo;
  readonly steps: readonly Step[];
  /** The expected top-level fields. */
  readonly becomes?: object;
  /** All fields that each manager must own at the end. */
  readonly owners?: Readonly<Record<string, string>>;
}

export const apply = (by: string, body: object, more: Partial<Step> = {}): Step => ({
  by,
  apply: body,
  ...more,
});
export const force = (by: string, body: object): Step => ({ by, apply: body, force: true });
export const update = (by: string, body: object, more: Partial<Step> = {}): Step => ({
  by,
  update: body,
  ...more,
});
export const data = (values: Readonly<Record<string, string>>) => ({ data: values });
export const labels = (values: Readonly<Record<string, string>>) => ({ metadata: { labels: values } });
export const finalizers = (...values: readonly string[]) => ({ metadata: { finalizers: values } });
export const pod = (...containers: readonly object[]) => ({ spec: { containers } });
export const named = (...names: string[]) => pod(...names.map((name) => ({ name })));
export const ports = (...list: readonly object[]) => ({ spec: { ports: list } });
export const deployment = (spec: object) => ({ spec });
export const template = (spec: object) => ({ spec: { template: { spec } } });
