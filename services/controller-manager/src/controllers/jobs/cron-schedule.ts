import { type CronFields, parseCron, ScheduleError } from '@kubelab/api';

/**
 * The schedule of a CronJob: five fields in a time zone, or a fixed interval. Times
 * are milliseconds since the epoch.
 */
export interface Schedule {
  /**
   * Returns the first time after `afterMs`, or undefined if there is none within five years (for example, for
   * 30 February).
   */
  next(afterMs: number): number | undefined;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const searchHorizonMs = 5 * 366 * dayMs;

/** Throws ScheduleError for an invalid schedule or an unknown time zone. */
export function parseSchedule(text: string, timeZone = 'UTC'): Schedule {
  const cron = parseCron(text);
  if ('everyMs' in cron) return { next: (afterMs) => Math.floor(afterMs / 1_000) * 1_000 + cron.everyMs };
  const { fields } = cron;
  const wallClockAt = createWallClock(cron.timeZone ?? timeZone);
  // A field that is just `,` is valid but matches nothing. Return early, to avoid searching five years minute
  // by minute.
  if (fields.minute.values.size === 0 || fields.hour.values.size === 0) return { next: () => undefined };
  return { next: (afterMs) => findNextRun(fields, wallClockAt, afterMs) };
}

interface WallClockTime {
  readonly month: number;
  readonly day: number;
  readonly hour: number;
  readonly minute: number;
  readonly weekday: number;
  /** The difference between the wall clock and UTC. */
  readonly offsetMs: number;
}

type WallClock = (timeMs: number) => WallClockTime;

function createWallClock(timeZone: string): WallClock {
  let formatter: Intl.DateTimeFormat;
  try {
    const numeric = 'numeric' as const;
    const fields = {
      year: numeric,
      month: numeric,
      day: numeric,
      hour: numeric,
      minute: numeric,
      second: numeric,
    };
    formatter = new Intl.DateTimeFormat('en-US', { timeZone, hourCycle: 'h23', ...fields });
  } catch (error) {
    throw new ScheduleError(`unknown time zone ${timeZone}`, { cause: error });
  }
  return (timeMs) => {
    const parts = new Map(formatter.formatToParts(timeMs).map((part) => [part.type, Number(part.value)]));
    const partOf = (type: Intl.DateTimeFormatPartTypes) => parts.get(type) ?? 0;
    const wallMs = Date.UTC(
      partOf('year'),
      partOf('month') - 1,
      partOf('day'),
      partOf('hour'),
      partOf('minute'),
      partOf('second'),
    );
    const localTime = new Date(wallMs);
    return {
      month: partOf('month'),
      day: partOf('day'),
      hour: partOf('hour'),
      minute: partOf('minute'),
      weekday: localTime.getUTCDay(),
      offsetMs: wallMs - Math.floor(timeMs / 1_000) * 1_000,
    };
  };
}

/**
 * Advances by days, hours and minutes of the wall clock to the next match. Hours that the time zone skips in
 * spring have no runs. Hours that occur twice in autumn have runs both times.
 */
function findNextRun(fields: CronFields, wallClockAt: WallClock, afterMs: number): number | undefined {
  let timeMs = (Math.floor(afterMs / minuteMs) + 1) * minuteMs;
  while (timeMs - afterMs < searchHorizonMs) {
    const localTime = wallClockAt(timeMs);
    if (!fields.month.values.has(localTime.month) || !matchesDay(fields, localTime)) {
      timeMs = nextMidnight(wallClockAt, timeMs, localTime);
    } else if (!fields.hour.values.has(localTime.hour)) timeMs += (60 - localTime.minute) * minuteMs;
    else if (!fields.minute.values.has(localTime.minute)) timeMs += minuteMs;
    else return timeMs;
  }
  return undefined;
}

/** If both day fields are restricted, it is enough that one matches (crontab(5)). */
function matchesDay({ day, weekday }: CronFields, localTime: WallClockTime): boolean {
  const [isDayMatch, isWeekdayMatch] = [day.values.has(localTime.day), weekday.values.has(localTime.weekday)];
  return day.isAny || weekday.isAny ? isDayMatch && isWeekdayMatch : isDayMatch || isWeekdayMatch;
}

function nextMidnight(wallClockAt: WallClock, timeMs: number, localTime: WallClockTime): number {
  const untilMidnightMs = dayMs - (localTime.hour * 60 + localTime.minute) * minuteMs;
  const estimateMs = timeMs + untilMidnightMs;
  // Correct the estimate if the time zone's offset changed in between.
  const correctedMs = estimateMs - (wallClockAt(estimateMs).offsetMs - localTime.offsetMs);
  return correctedMs > timeMs ? correctedMs : estimateMs;
}
