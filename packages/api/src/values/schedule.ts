import { parseDurationNanos } from '@kubelab/world/duration';
import { goQuote } from '../go/scalars.js';
import { timeZoneError } from './time-zone.js';

/** Thrown for an invalid CronJob schedule, with the same message as Kubernetes' cron parser. */
export class ScheduleError extends Error {
  override readonly name = 'ScheduleError';
}

interface CronField {
  readonly values: ReadonlySet<number>;
  /** True for `*` or `?`. If one of the two day fields is a wildcard, only the other one applies. */
  readonly isAny: boolean;
}

export type CronFields = Readonly<Record<'minute' | 'hour' | 'day' | 'month' | 'weekday', CronField>>;

type Cron =
  /** `timeZone` comes from a prefix such as `TZ=UTC`, which only old CronJobs have. */
  | { readonly fields: CronFields; readonly timeZone: string | undefined }
  /** An `@every` interval, rounded down to whole seconds, with a minimum of one second. */
  | { readonly everyMs: number };

interface Bounds {
  readonly min: number;
  readonly max: number;
  /** The names of the values, starting at `min`. */
  readonly names?: readonly string[];
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const macros = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);

/** Parses five fields, a macro such as `@daily`, or `@every DURATION`. Throws ScheduleError. */
export function parseCron(schedule: string): Cron {
  const [prefix, timeZone] = /^(?:CRON_)?TZ=([^ ]*) /.exec(schedule) ?? [];
  const zoneError = timeZone && timeZone !== 'Local' ? timeZoneError(timeZone) : undefined;
  if (zoneError !== undefined) throw new ScheduleError(`provided bad location ${timeZone}: ${zoneError}`);
  const text = prefix === undefined ? schedule : schedule.slice(prefix.length).trim();
  if (text.startsWith('@every ')) {
    const nanos = parseDurationNanos(text.slice('@every '.length));
    if (typeof nanos === 'string') throw new ScheduleError(`failed to parse duration ${text}: ${nanos}`);
    return { everyMs: Math.max(1, Number(nanos / 1_000_000_000n)) * 1_000 };
  }
  const expression = macros.get(text) ?? text;
  if (expression.startsWith('@')) throw new ScheduleError(`unrecognized descriptor: ${text}`);
  const words = expression.match(/\P{White_Space}+/gu) ?? [];
  if (words.length !== 5)
    throw new ScheduleError(`expected exactly 5 fields, found ${words.length}: [${words.join(' ')}]`);
  const [minute = '', hour = '', day = '', month = '', weekday = ''] = words;
  const fields = {
    minute: parseField(minute, { min: 0, max: 59 }),
    hour: parseField(hour, { min: 0, max: 23 }),
    day: parseField(day, { min: 1, max: 31 }),
    month: parseField(month, { min: 1, max: 12, names: months }),
    weekday: parseField(weekday, { min: 0, max: 6, names: weekdays }),
  };
  return { fields, timeZone: timeZone || undefined };
}

function parseField(text: string, bounds: Bounds): CronField {
  const values = new Set<number>();
  let isAny = false;
  for (const part of text.match(/[^,]+/g) ?? []) {
    const { first, last, step, isWildcard } = parseRange(part, bounds);
    for (let value = first; value <= last; value += step) values.add(value);
    isAny ||= isWildcard && step === 1;
  }
  return { values, isAny };
}

/** Parses `*`, `?`, `5` or `mon-fri`, with an optional step. `5/15` runs from 5 to the maximum. */
function parseRange(part: string, { min, max, names = [] }: Bounds) {
  const rangeError = (reason: string) => new ScheduleError(`${reason}: ${part}`);
  const parseValue = (word: string) =>
    names.includes(word.toLowerCase()) ? min + names.indexOf(word.toLowerCase()) : parseNumber(word);
  const [range = '', stepText, extraStep] = part.split('/');
  const [startText = '', endText, extraEnd] = range.split('-');
  const isWildcard = startText === '*' || startText === '?';
  const first = isWildcard ? min : parseValue(startText);
  if (!isWildcard && extraEnd !== undefined) throw rangeError('too many hyphens');
  const isOpenEnded = isWildcard || (endText === undefined && stepText !== undefined);
  const last = isOpenEnded ? max : parseValue(endText ?? startText);
  if (extraStep !== undefined) throw rangeError('too many slashes');
  const step = parseNumber(stepText ?? '1');
  if (first < min) throw rangeError(`beginning of range (${first}) below minimum (${min})`);
  if (last > max) throw rangeError(`end of range (${last}) above maximum (${max})`);
  if (first > last) throw rangeError(`beginning of range (${first}) beyond end of range (${last})`);
  if (step === 0) throw rangeError('step of range should be a positive number');
  return { first, last, step, isWildcard };
}

function parseNumber(word: string): number {
  const parseError = (reason: string) =>
    new ScheduleError(`failed to parse int from ${word}: strconv.Atoi: parsing ${goQuote(word)}: ${reason}`);
  if (!/^[+-]?\d+$/.test(word)) throw parseError('invalid syntax');
  const value = Number(word);
  if (Math.abs(value) >= 2 ** 63) throw parseError('value out of range');
  if (value < 0) throw new ScheduleError(`negative number (${value}) not allowed: ${word}`);
  return value;
}
