import { declare, type Library } from '../functions.js';
import { type Duration, EvaluationError, type Timestamp } from '../values.js';

const nanosPerMs = 1_000_000n;

/** The time in a zone, as a Date whose UTC fields have the zone's values. */
function toZonedDate({ nanos }: Timestamp, zone = 'UTC'): Date {
  const epochMs = Number((nanos - (((nanos % nanosPerMs) + nanosPerMs) % nanosPerMs)) / nanosPerMs);
  const offset = /^([+-]?)(\d{1,2}):(\d{2})$/.exec(zone);
  if (offset !== null) {
    const minutes = Number(offset[2]) * 60 + Number(offset[3]);
    return new Date(epochMs + (offset[1] === '-' ? -minutes : minutes) * 60_000);
  }
  if (zone === 'UTC' || zone === '') return new Date(epochMs);
  return new Date(epochMs + zoneOffsetMs(zone, epochMs));
}

function zoneOffsetMs(zone: string, epochMs: number): number {
  let parts: Intl.DateTimeFormatPart[];
  try {
    const numericFields = {
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    } as const;
    const format = new Intl.DateTimeFormat('en-US', {
      timeZone: zone,
      hourCycle: 'h23',
      era: 'short',
      ...numericFields,
    });
    parts = format.formatToParts(new Date(epochMs));
  } catch {
    throw new EvaluationError(`unknown time zone ${zone}`);
  }
  const partValue = (type: string) => Number(parts.find((part) => part.type === type)?.value ?? 0);
  const year = parts.some(({ type, value }) => type === 'era' && value === 'BC')
    ? 1 - partValue('year')
    : partValue('year');
  const zonedDate = new Date(0);
  zonedDate.setUTCFullYear(year, partValue('month') - 1, partValue('day'));
  zonedDate.setUTCHours(partValue('hour'), partValue('minute'), partValue('second'));
  return zonedDate.getTime() - Math.floor(epochMs / 1000) * 1000;
}

const dayMs = 86_400_000;
const timestampGetters: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDate: (date) => date.getUTCDate(),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDayOfWeek: (date) => date.getUTCDay(),
  getDayOfYear: (date) => {
    const januaryFirst = new Date(date);
    januaryFirst.setUTCMonth(0, 1);
    return Math.round((date.getTime() - januaryFirst.getTime()) / dayMs);
  },
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

/**
 * Each getter returns the whole duration in its unit, except `getMilliseconds`, which returns only the
 * sub-second part.
 */
const durationGetters: Readonly<Record<string, (nanos: bigint) => bigint>> = {
  getHours: (nanos) => nanos / (3_600_000n * nanosPerMs),
  getMinutes: (nanos) => nanos / (60_000n * nanosPerMs),
  getSeconds: (nanos) => nanos / (1000n * nanosPerMs),
  getMilliseconds: (nanos) => (nanos / nanosPerMs) % 1000n,
};

/** CEL's accessors for timestamps and durations, such as `getHours()`. */
export const timeLibrary: Library = [
  ...Object.entries(timestampGetters).flatMap(([name, getter]) => [
    declare(`timestamp->${name}(): int`, (time: Timestamp) => BigInt(getter(toZonedDate(time)))),
    declare(`timestamp->${name}(string): int`, (time: Timestamp, zone: string) =>
      BigInt(getter(toZonedDate(time, zone))),
    ),
  ]),
  ...Object.entries(durationGetters).map(([name, getter]) =>
    declare(`duration->${name}(): int`, ({ nanos }: Duration) => getter(nanos)),
  ),
];
