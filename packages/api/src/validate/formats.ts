/** Checks the format of a string. Returns Kubernetes' error messages, or none if the string is valid. */
export type Format = (text: string) => string[];

const labelPattern = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const subdomainPattern = `${labelPattern}(\\.${labelPattern})*`;
const alphanumericEndsText = 'and must start and end with an alphanumeric character';

/** A format that a regular expression defines. The message has the rule, the examples and the expression. */
export function regexFormat(
  pattern: string,
  rule: string,
  examples: readonly string[],
  lengthMax = Number.POSITIVE_INFINITY,
): Format {
  const regex = new RegExp(`^(?:${pattern})$`);
  const exampleList = examples.map((example) => `'${example}', `).join(' or ');
  const message = `${rule} (${exampleList === '' ? '' : `e.g. ${exampleList}`}regex used for validation is '${pattern}')`;
  return (text) => {
    const isMatch = regex.test(text);
    const details =
      (isMatch ? text.length : Buffer.byteLength(text)) > lengthMax ? [tooLongText(lengthMax)] : [];
    if (!isMatch) details.push(message);
    return details;
  };
}

function tooLongText(lengthMax: number): string {
  return `must be no more than ${lengthMax} characters`;
}

export const acceptAnyText: Format = () => [];

export const validateDnsSubdomain = regexFormat(
  subdomainPattern,
  `a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', ${alphanumericEndsText}`,
  ['example.com'],
  253,
);

const validateLabelPattern = regexFormat(
  labelPattern,
  `a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', ${alphanumericEndsText}`,
  ['my-name', '123-abc'],
  63,
);
const subdomainRegex = new RegExp(`^${subdomainPattern}$`);

export const validateDnsLabel: Format = (text) => {
  const details = validateLabelPattern(text);
  if (details.length === 0 || !text.includes('.') || !subdomainRegex.test(text)) return details;
  return [...details.slice(0, -1), 'must not contain dots'];
};

export const validateDns1035Label = regexFormat(
  '[a-z]([-a-z0-9]*[a-z0-9])?',
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, " +
    'and end with an alphanumeric character',
  ['my-name', 'abc-123'],
  63,
);

export const validateWildcardDomain = regexFormat(
  `\\*\\.${subdomainPattern}`,
  "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, " +
    "which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character",
  ['*.example.com'],
  253,
);

/** Validates a DNS search domain, which may contain underscores (KEP-4427). */
export const validateSearchDomain = regexFormat(
  '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?(\\._?[a-z0-9]([-_a-z0-9]*[a-z0-9])?)*',
  `a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', ${alphanumericEndsText}`,
  ['example.com'],
  253,
);

export const validatePathSegment: Format = (name) => {
  if (name === '.' || name === '..') return [`may not be '${name}'`];
  return ['/', '%']
    .filter((character) => name.includes(character))
    .map((character) => `may not contain '${character}'`);
};

const namePattern = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]';
const nameRuleText = `consist of alphanumeric characters, '-', '_' or '.', ${alphanumericEndsText}`;
const namePartFormat = regexFormat(namePattern, `must ${nameRuleText}`, ['MyName', 'my.name', '123-abc'], 63);

export const validateLabelValue = regexFormat(
  `(${namePattern})?`,
  `a valid label must be an empty string or ${nameRuleText}`,
  ['MyValue', 'my_value', '12345'],
  63,
);

/** Validates a name with an optional domain, such as the key of a label. */
export const validateQualifiedName: Format = (key) => {
  const slash = key.indexOf('/');
  const name = key.slice(slash + 1);
  const nameErrors = namePartFormat(name);
  const prefixErrors = slash < 0 ? [] : validateDnsSubdomain(key.slice(0, slash));
  if (nameErrors.length + prefixErrors.length === 0) return nameErrors;
  if (name.includes('/'))
    return [
      `a qualified name ${nameErrors.at(-1)} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ];
  return [
    ...(slash === 0 ? ['must be non-empty'] : prefixErrors).map((detail) => `prefix part ${detail}`),
    ...(name === '' ? ['must be non-empty', ...nameErrors] : nameErrors).map(
      (detail) => `name part ${detail}`,
    ),
  ];
};

const validateConfigKeyCharacters = regexFormat(
  '[-._a-zA-Z0-9]+',
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.'",
  ['key.name', 'KEY_NAME', 'key-name'],
  253,
);

/** Validates a key of a ConfigMap or Secret, which may become the name of a file. */
export const validateConfigKey: Format = (key) => {
  if (key === '.' || key === '..') return [`must not be '${key}'`];
  return key.startsWith('..')
    ? [...validateConfigKeyCharacters(key), "must not start with '..'"]
    : validateConfigKeyCharacters(key);
};

const portNameRules: readonly (readonly [RegExp, string])[] = [
  [/^.{0,15}$/s, tooLongText(15)],
  [/^[-a-z0-9]+$/, 'must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)'],
  [/[a-z]/, 'must contain at least one letter (a-z)'],
  [/^(?!.*--)/, 'must not contain consecutive hyphens'],
  [/^(?!-)(?!.*-$)/, 'must not begin or end with a hyphen'],
];

/** Requires an IANA_SVC_NAME of RFC 6335, in lower case. */
export const validatePortName: Format = (name) =>
  portNameRules.filter(([regex]) => !regex.test(name)).map(([, detail]) => detail);

export const validateNoBacksteps: Format = (path) =>
  /(^|\/)\.\.(\/|$)/.test(path) ? ["must not contain '..'"] : [];

/** Requires a relative path without `..` segments. */
export const validateDescendingPath: Format = (path) =>
  path.startsWith('/')
    ? ['must be a relative path', ...validateNoBacksteps(path)]
    : validateNoBacksteps(path);

export function caseInsensitive(format: Format): Format {
  return (text) => format(text.toLowerCase());
}

/**
 * The format of a generateName prefix, which may end with a dash. Like Kubernetes, this replaces the dash and
 * the character before it with `a` before checking.
 */
export function asPrefix(format: Format): Format {
  return (text) => format(text.replace(/.-$/s, 'a'));
}

/** Wraps a format so that all its messages are joined into one error. */
export function withJoinedErrors(format: Format, separator = ',', prefix = ''): Format {
  return (text) => {
    const details = format(text);
    return details.length === 0 ? details : [prefix + details.join(separator)];
  };
}
