import {
  countVisitedValues,
  Duration,
  EvaluationError,
  formatDuration,
  formatTimestamp,
  isList,
  MapValue,
  Timestamp,
  typeNameOf,
  Uint,
  type Value,
} from './values.js';

/**
 * Converts the result of a CEL expression to JSON. Throws EvaluationError if JSON cannot represent the value,
 * or if the result is too large.
 */
export function toJson(value: Value): unknown {
  if (value === null || typeof value === 'boolean') return value;
  if (typeof value === 'number') {
    if (!Number.isFinite(value)) throw new EvaluationError(`${value} cannot be converted to JSON`);
    return value;
  }
  if (typeof value === 'string') {
    // `countVisitedValues` throws when the evaluation's size limit is exceeded. Each character counts toward
    // that limit, because a list can refer to one long string many times.
    countVisitedValues(value.length);
    return value;
  }
  // Integers that a number does not hold exactly remain bigints, as in parsed JSON.
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value instanceof Uint) return toJson(value.value);
  if (value instanceof Uint8Array) {
    countVisitedValues(value.length);
    return Buffer.from(value).toString('base64');
  }
  if (value instanceof Timestamp) return formatTimestamp(value);
  if (value instanceof Duration) return formatDuration(value);
  if (isList(value)) {
    countVisitedValues(value.length);
    return value.map(toJson);
  }
  if (!(value instanceof MapValue))
    throw new EvaluationError(`a value of the type ${typeNameOf(value)} cannot be converted to JSON`);
  countVisitedValues(value.size);
  return Object.fromEntries(
    [...value.keys()].map((key) => {
      if (typeof key !== 'string')
        throw new EvaluationError(`map key ${String(key)} is of type ${typeNameOf(key)}, not string`);
      return [key, toJson(value.get(key) ?? null)];
    }),
  );
}
