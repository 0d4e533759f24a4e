/** The words in IANA time zone names that do not follow the usual capitalization, as in `Europe/Berlin`. */
const irregularWords = `
  ACT CET CHAT CST6CDT EET EST EST5EDT GB GMT GMT0 HST IN LHI MET MST MST7MDT NSW NZ PRC PST8PDT ROC ROK SU
  UCT US UTC WET BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo au es of
`
  .trim()
  .split(/\s+/);

/** Validates a CronJob's time zone. Returns an error message, or undefined if the name is valid. */
export function timeZoneError(name: string): string | undefined {
  if (name === '') return 'timeZone must be nil or non-empty string';
  if (name.toLowerCase() === 'local')
    return 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones';
  return isTimeZone(name) ? undefined : `unknown time zone ${name}`;
}

/**
 * Kubernetes loads a time zone from the zoneinfo file of that name, so names are case-sensitive. Intl ignores
 * case, and also accepts offsets.
 */
function isTimeZone(name: string): boolean {
  if (!/^[A-Z]/.test(name)) return false;
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
    // Intl resolves an alias to another name, so an alias is checked against the usual capitalization
    // instead.
    return timeZone === name || name.replace(/[a-z\d]+/gi, toIanaCase) === name;
  } catch {
    return false; // Not in the database.
  }
}

function toIanaCase(word: string): string {
  const lowerCase = word.toLowerCase();
  const irregularWord = irregularWords.find((candidate) => candidate.toLowerCase() === lowerCase);
  return irregularWord ?? lowerCase.charAt(0).toUpperCase() + lowerCase.slice(1);
}
