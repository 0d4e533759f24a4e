import { matchesFormat } from '../../schema-structural/formats.js';
import { nameFormatMessages } from '../../validate/common.js';
import { validateLabelValue, validateQualifiedName } from '../../validate/formats.js';
import { patternCost } from '../cost.js';
import { declare, type Library } from '../functions.js';
import { Opaque, Optional } from '../values.js';

const formatType = 'kubernetes.NamedFormat';

class NamedFormat extends Opaque {
  override readonly typeName = formatType;
  readonly name: string;
  /**
   * The length of an equivalent regular expression. Kubernetes computes the cost of `validate()` from this
   * length.
   */
  readonly patternSize: number;
  readonly validate: (text: string) => readonly string[];

  constructor(name: string, patternSize: number, validate: (text: string) => readonly string[]) {
    super();
    this.name = name;
    this.patternSize = patternSize;
    this.validate = validate;
  }

  override equals(other: Opaque): boolean {
    return other instanceof NamedFormat && other.name === this.name;
  }
}

/** A prefix may end with a dash, because a generated name continues after it. */
const maskTrailingDash = (text: string) =>
  text.length > 1 && text.endsWith('-') ? `${text.slice(0, -2)}a` : text;
const formatValidator = (format: string, problem: string) => (text: string) =>
  matchesFormat(format, text) ? [] : [problem];

function uriProblems(text: string): string[] {
  const isUri = text.startsWith('/') || (/^[A-Za-z][A-Za-z0-9+.-]*:/.test(text) && URL.canParse(text));
  const reason = text === '' ? 'empty url' : 'invalid URI for request';
  return isUri ? [] : [`parse ${JSON.stringify(text)}: ${reason}`];
}

const formats: readonly NamedFormat[] = [
  new NamedFormat('dns1123Label', 30, (text) => nameFormatMessages('label', text)),
  new NamedFormat('dns1123Subdomain', 60, (text) => nameFormatMessages('subdomain', text)),
  new NamedFormat('dns1035Label', 30, (text) => nameFormatMessages('dns1035', text)),
  new NamedFormat('qualifiedName', 60, validateQualifiedName),
  new NamedFormat('dns1123LabelPrefix', 30, (text) => nameFormatMessages('label', maskTrailingDash(text))),
  new NamedFormat('dns1123SubdomainPrefix', 60, (text) =>
    nameFormatMessages('subdomain', maskTrailingDash(text)),
  ),
  new NamedFormat('dns1035LabelPrefix', 30, (text) => nameFormatMessages('dns1035', maskTrailingDash(text))),
  new NamedFormat('labelValue', 40, validateLabelValue),
  new NamedFormat('uri', 1_000, uriProblems),
  new NamedFormat('uuid', 80, formatValidator('uuid', 'does not match the UUID format')),
  new NamedFormat('byte', 90, formatValidator('byte', 'invalid base64')),
  new NamedFormat('date', 130, formatValidator('date', 'invalid date')),
  new NamedFormat('datetime', 130, formatValidator('date-time', 'invalid datetime')),
];

/** Kubernetes' CEL format library: `format.dns1123Label().validate(text)` is an optional list of problems. */
export const namedFormatLibrary: Library = [
  ...formats.map((format) => declare(`format.${format.name}(): ${formatType}`, () => format)),
  declare(`format.named(string): optional<${formatType}>`, (name: string) => {
    const namedFormat = formats.find((format) => format.name === name);
    return namedFormat === undefined ? Optional.none : new Optional(namedFormat);
  }),
  declare(
    `${formatType}->validate(string): optional<list<string>>`,
    ({ validate }: NamedFormat, text: string) => {
      const messages = validate(text);
      return messages.length === 0 ? Optional.none : new Optional([...messages]);
    },
    patternCost(([format = null]) => (format instanceof NamedFormat ? format.patternSize : 0)),
  ),
];
