import { isTarget, targetSyntaxHelp } from './components.js';
import type { LinkDisturbance } from './effect.js';
import { parseBandwidth, parseDuration, parseRate } from './quantities.js';

/** Reports an invalid fault spec. The message has the path of the field and the expected value. */
export class FaultError extends Error {
  override readonly name = 'FaultError';
  readonly path: string;
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.path = path;
  }
}

/** Upper bounds for the values in a fault spec. */
export const faultLimits = {
  groupsMax: 16,
  namesMax: 64,
  messagesMax: 32,
  /** The longest delay or jitter that a fault can add. A longer delay would act like a complete outage. */
  delayMsMax: 10 * 60_000,
  durationMsMax: 24 * 3_600_000,
  skewMsMax: 10 * 365 * 24 * 3_600_000,
  podsMax: 1_000,
  /** The maximum for an API fault's `skip` and `count`. */
  requestsMax: 1_000_000,
  textLengthMax: 512,
} as const;

/**
 * Reads and validates the fields of a fault spec. It records which fields were read, so that
 * `rejectUnknownFields` can reject the rest.
 */
export class FieldReader {
  readonly #spec: Readonly<Record<string, unknown>>;
  readonly #basePath: string;
  readonly #kind: string;
  readonly #knownFields = new Set(['kind']);

  constructor(value: Readonly<Record<string, unknown>>, basePath: string, kind: string) {
    this.#spec = value;
    this.#basePath = basePath;
    this.#kind = kind;
  }

  pathOf(field: string): string {
    return `${this.#basePath}.${field}`;
  }

  /** Returns a field's raw value, and marks the field as known. */
  readRaw(field: string): unknown {
    this.#knownFields.add(field);
    return this.#spec[field] ?? undefined;
  }

  rejectUnknownFields(): void {
    const unknownField = Object.keys(this.#spec).find((field) => !this.#knownFields.has(field));
    if (unknownField === undefined) return;
    const validFields = [...this.#knownFields].sort().join(', ');
    throw new FaultError(
      this.pathOf(unknownField),
      `unknown field for a fault of kind ${this.#kind}; valid fields: ${validFields}`,
    );
  }

  readString(field: string): string | undefined {
    const value = this.readRaw(field);
    if (value === undefined || value === '') return undefined;
    if (typeof value === 'string') return value;
    throw new FaultError(this.pathOf(field), `must be a string, not ${formatForError(value)}`);
  }

  /**
   * Reads an optional string that restricts what a fault matches, such as a namespace. An empty string is an
   * error, because it would select everything.
   */
  readFilter<F extends string>(
    field: F,
    expectedDescription: string,
    pattern = /./,
  ): { readonly [name in F]?: string } {
    const value = this.readRaw(field);
    if (value === undefined) return {};
    if (typeof value === 'string' && value.length > faultLimits.textLengthMax)
      throw new FaultError(this.pathOf(field), `must have at most ${faultLimits.textLengthMax} characters`);
    if (typeof value !== 'string' || /\p{Cc}/u.test(value) || !pattern.test(value))
      throw new FaultError(
        this.pathOf(field),
        `must be ${expectedDescription}, not ${formatForError(value)}`,
      );
    const result: { [name in F]?: string } = {};
    result[field] = value;
    return result;
  }

  /** Reads an optional integer within the given inclusive range. */
  readInteger<F extends string>(
    field: F,
    { min, max }: { readonly min: number; readonly max: number },
  ): { readonly [name in F]?: number } {
    const value = this.readRaw(field);
    if (value === undefined) return {};
    if (!isInteger(value) || value < min || value > max)
      throw new FaultError(
        this.pathOf(field),
        `must be a whole number from ${min} to ${max}, not ${formatForError(value)}`,
      );
    const result: { [name in F]?: number } = {};
    result[field] = value;
    return result;
  }

  /** Reads a required field that has one of these values. */
  readChoice<T extends string | number>(field: string, choices: readonly T[]): T {
    const value = this.readRaw(field);
    const chosen = choices.find((choice) => choice === value);
    if (chosen !== undefined) return chosen;
    throw new FaultError(
      this.pathOf(field),
      `must be one of ${choices.join(', ')}, not ${formatForError(value)}`,
    );
  }

  readFlag(field: string): boolean {
    const value = this.readRaw(field);
    if (value === undefined || typeof value === 'boolean') return value === true;
    throw new FaultError(this.pathOf(field), `must be true or false, not ${formatForError(value)}`);
  }

  readTarget(field: string): string {
    return requireTarget(this.readRaw(field), this.pathOf(field));
  }

  /** Reads one end of a link: a target or `*`. */
  readLinkEndpoint(field: string): string {
    const value = this.readRaw(field);
    return value === '*' ? '*' : requireTarget(value, this.pathOf(field), ", or '*' for every component");
  }

  readNames(
    field: string,
    countMax: number,
    expectedDescription = 'kinds of messages: [AppendEntries]',
  ): readonly string[] | undefined {
    const value = this.readRaw(field);
    if (value === undefined) return undefined;
    const isValidList = Array.isArray(value) && value.length > 0 && value.length <= countMax;
    const items: unknown[] = isValidList ? value : [];
    const validNames = items.filter((name) => typeof name === 'string' && name !== '').map(String);
    if (validNames.length > 0 && validNames.length === items.length) return validNames;
    throw new FaultError(this.pathOf(field), `must be a list of 1 to ${countMax} ${expectedDescription}`);
  }

  /** Reads a duration in either of two forms, for example `delayMs: 100` or `delay: 100ms`. */
  readDuration<F extends string>(
    field: F,
    { min = 0, max = faultLimits.durationMsMax }: { readonly min?: number; readonly max?: number } = {},
  ): { readonly [name in `${F}Ms`]?: number } {
    const msField: `${F}Ms` = `${field}Ms`;
    const numericValue = this.readRaw(msField);
    const text = this.readRaw(field);
    if (numericValue === undefined && text === undefined) return {};
    const ms =
      typeof numericValue === 'number'
        ? numericValue
        : typeof text === 'string'
          ? parseDuration(text)
          : undefined;
    const givenField = numericValue === undefined ? field : msField;
    const expectedDescription =
      numericValue === undefined ? 'a duration such as 500ms, 30s or 5m' : 'a number of milliseconds';
    if (ms === undefined || !Number.isFinite(ms) || (numericValue !== undefined && text !== undefined))
      throw new FaultError(
        this.pathOf(givenField),
        `must be ${expectedDescription}, not ${formatForError(numericValue ?? text)}`,
      );
    if (ms < min || ms > max)
      throw new FaultError(this.pathOf(givenField), `must be at least ${min} ms and at most ${max} ms`);
    const result: { [name in `${F}Ms`]?: number } = {};
    result[msField] = ms;
    return result;
  }

  readRate<F extends string>(field: F): { readonly [name in F]?: number } {
    const value = this.readRaw(field);
    if (value === undefined) return {};
    const rate = typeof value === 'string' ? parseRate(value) : value;
    if (typeof rate !== 'number' || !(rate >= 0 && rate <= 1))
      throw new FaultError(
        this.pathOf(field),
        `must be a rate from 0 to 1, or from 0% to 100%, not ${formatForError(value)}`,
      );
    const result: { [name in F]?: number } = {};
    result[field] = rate;
    return result;
  }

  readBandwidth(): Pick<LinkDisturbance, 'bandwidthBytesPerSecond'> {
    const text = this.readRaw('bandwidth');
    const numericValue = this.readRaw('bandwidthBytesPerSecond');
    if (text === undefined && numericValue === undefined) return {};
    const rate = typeof text === 'string' ? parseBandwidth(text) : numericValue;
    if (typeof rate === 'number' && rate >= 1 && Number.isFinite(rate))
      return { bandwidthBytesPerSecond: rate };
    const field = text === undefined ? 'bandwidthBytesPerSecond' : 'bandwidth';
    throw new FaultError(this.pathOf(field), `must be at least 1 byte per second, such as 64KB/s or 1MiB/s`);
  }
}

function requireTarget(value: unknown, path: string, alternativeText = ''): string {
  if (typeof value === 'string' && isTarget(value)) return value;
  throw new FaultError(path, `must be ${targetSyntaxHelp}${alternativeText}, not ${formatForError(value)}`);
}

function isInteger(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value);
}

export function formatForError(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value);
}

export const namespacePattern = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;
export const podNamePattern = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/;
