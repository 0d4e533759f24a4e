const macros = new Set(['@yearly', '@annually', '@monthly', '@weekly', '@daily', '@midnight', '@hourly']);
const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const weekDays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
/** Minimum, maximum and names for minute, hour, day of month, month and day of week. */
const cronFields: readonly (readonly [min: number, max: number, words: readonly string[]])[] = [
  [0, 59, []],
  [0, 23, []],
  [1, 31, []],
  [1, 12, months],
  [0, 6, weekDays],
];

/** Checks a schedule with five fields, a macro or `@every DURATION`. Returns undefined if it is valid. */
export function scheduleError(schedule: string): string | undefined {
  if (schedule.startsWith('@')) {
    if (macros.has(schedule) || /^@every (\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+$/.test(schedule)) return undefined;
    if (schedule.startsWith('@every '))
      return `failed to parse duration ${schedule}: time: invalid duration "${schedule.slice('@every '.length)}"`;
    return `unrecognized descriptor: ${schedule}`;
  }
  const fields = schedule.trim().split(/\s+/);
  if (fields.length !== cronFields.length)
    return `expected exactly ${cronFields.length} fields, found ${fields.length}: [${fields.join(' ')}]`;
  for (const [at, field] of cronFields.entries())
    for (const part of (fields[at] ?? '').split(',')) {
      const wrong = partError(part, field);
      if (wrong !== undefined) return wrong;
    }
  return undefined;
}

/**
 * Checks parts such as `*`, `?`, `5`, `1-5`, `x/15`, `mon-fri`. The texts are those of Kubernetes' parser.
 */
function partError(part: string, [min, max, words]: (typeof cronFields)[number]): string | undefined {
  const [range = '', step, ...moreSteps] = part.split('/');
  const [low = '', high, ...moreEnds] = range.split('-');
  if (moreSteps.length > 0) return `too many slashes: ${part}`;
  if (moreEnds.length > 0) return `too many hyphens: ${part}`;
  const every = range === '*' || range === '?';
  const number = (text: string) => {
    const word = words.indexOf(text.toLowerCase());
    return word >= 0 ? word + min : /^\d+$/.test(text) ? Number(text) : undefined;
  };
  const texts = [
    ...(every ? [] : [low, ...(high === undefined ? [] : [high])]),
    ...(step === undefined ? [] : [step]),
  ];
  const unread = texts.find((text) => (text === step ? !/^\d+$/.test(text) : number(text) === undefined));
  if (unread !== undefined)
    return `failed to parse int from ${unread}: strconv.Atoi: parsing "${unread}": invalid syntax`;
  const from = every ? min : (number(low) ?? min);
  const to = every || (high === undefined && step !== undefined) ? max : (number(high ?? low) ?? from);
  if (from < min) return `beginning of range (${from}) below minimum (${min}): ${part}`;
  if (to > max) return `end of range (${to}) above maximum (${max}): ${part}`;
  if (from > to) return `beginning of range (${from}) beyond end of range (${to}): ${part}`;
  return step !== undefined && Number(step) === 0
    ? `step of range should be a positive number: ${part}`
    : undefined;
}
