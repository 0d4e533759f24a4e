import { parseQuantity } from '@kubelab/api';
import { durationMs } from '@kubelab/world/duration';
import { KubectlError } from './contract.js';

/**
 * A flag as help shows it: `-A, --all-namespaces` is a switch, and `-o, --output=FORMAT` takes a value. A
 * switch can be set with `=`, as in `--wait=false`, and `--dry-run[=MODE]` has an optional value. If the
 * placeholder is DURATION, COUNT, NUMBER, SECONDS, LINES or PERCENT, the value is validated during parsing.
 */
export type Flag = string;

/** A command line, parsed by the rules of Go's pflag: flags may come anywhere, and `-it` is `-i -t`. */
export class Arguments {
  /** The arguments before `--` that are not flags. */
  readonly positionals: string[] = [];
  /** The arguments after `--`. */
  readonly command: string[] = [];
  /** The flags in their order, each as `--NAME=VALUE`. */
  readonly givenFlags: string[] = [];
  readonly #values = new Map<string, string[]>();

  /** `unknownFlagHint` is appended to the error message for an unknown flag. */
  constructor(argv: readonly string[], flags: readonly Flag[], unknownFlagHint: string) {
    const knownFlags = flags.map((flag) => {
      const [, short, name = '', value = ''] = /^(?:-(\w), )?--([\w-]+)(.*)/.exec(flag) ?? [];
      return { short, name, value, takesValue: value.startsWith('=') };
    });
    const remainingArgs = [...argv];
    for (let arg = remainingArgs.shift(); arg !== undefined; arg = remainingArgs.shift()) {
      const [, longName, assignedValue] = /^--([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
      if (arg === '--') this.command.push(...remainingArgs.splice(0));
      else if (arg === '-' || !arg.startsWith('-')) this.positionals.push(arg);
      else {
        const flag = knownFlags.find(({ name, short }) =>
          longName === undefined ? short === arg[1] : name === longName,
        );
        const displayName = longName === undefined ? `'${arg[1]}' in ${arg}` : `--${longName}`;
        if (flag === undefined)
          throw new KubectlError(
            `unknown ${longName === undefined ? 'shorthand ' : ''}flag: ${displayName}\n${unknownFlagHint}`,
          );
        const shorthandTail = longName === undefined ? arg.slice(2) : '';
        const hasMoreSwitches = shorthandTail !== '' && !flag.takesValue && !shorthandTail.startsWith('=');
        if (hasMoreSwitches) remainingArgs.unshift(`-${shorthandTail}`);
        const inlineValue =
          shorthandTail === '' || hasMoreSwitches ? assignedValue : shorthandTail.replace(/^=/, '');
        const value = inlineValue ?? (flag.takesValue ? remainingArgs.shift() : 'true');
        if (value === undefined) throw new KubectlError(`flag needs an argument: ${displayName}`);
        this.add(flag.name, value);
        this.givenFlags.push(`--${flag.name}=${value}`);
        this.#validateValue(flag.name, flag.value);
      }
    }
  }

  add(name: string, value: string): void {
    this.#values.set(name, [...this.allValues(name), value]);
  }

  #validateValue(name: string, placeholder: string): void {
    // Each getter throws if the value is invalid. The results are not needed here.
    if (placeholder === '') this.isEnabled(name);
    else if (placeholder === '=DURATION') this.durationMs(name);
    else if (/^=(COUNT|NUMBER|SECONDS|LINES|PERCENT)$/.test(placeholder)) this.integer(name);
  }

  /** The values of a flag that can be repeated, with comma-separated values split into items. */
  list(name: string): string[] {
    return this.allValues(name).flatMap((list) => (list === '' ? [] : list.split(',')));
  }

  /** The values of a flag that can be repeated. */
  allValues(name: string): string[] {
    return this.#values.get(name) ?? [];
  }

  /** Returns the last value of a string flag. As in kubectl, an empty value counts as unset. */
  text(name: string): string | undefined {
    return this.allValues(name).at(-1) || undefined;
  }

  required(name: string): string {
    const value = this.text(name);
    if (value === undefined) throw new KubectlError(`required flag(s) "${name}" not set`);
    return value;
  }

  /** Returns the value of a boolean flag. */
  isEnabled(name: string, fallback = false): boolean {
    const value = this.allValues(name).at(-1) ?? String(fallback);
    if (!/^(t|true|1|f|false|0)$/i.test(value)) throw this.#invalidValueError(name, 'true or false');
    return /^[t1]/i.test(value);
  }

  integer(name: string): number | undefined {
    const value = this.allValues(name).at(-1);
    if (value !== undefined && !/^[-+]?\d+$/.test(value))
      throw this.#invalidValueError(name, 'a whole number');
    return value === undefined ? undefined : Number(value);
  }

  /** Parses a duration as Go does: `90s`, `1m30s`, `0`. */
  durationMs(name: string): number | undefined {
    const value = this.allValues(name).at(-1);
    if (value === undefined) return undefined;
    const ms = durationMs(value);
    if (ms === undefined) throw this.#invalidValueError(name, 'a duration such as 30s');
    return ms;
  }

  #invalidValueError(name: string, expected: string): KubectlError {
    return new KubectlError(
      `invalid argument "${this.text(name) ?? ''}" for "--${name}" flag: expected ${expected}`,
    );
  }
}

/** Splits `KEY=VALUE` at its first `=`. `description` names the text in the error. */
export function splitKeyValue(text: string, description: string): [key: string, value: string] {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex < 1) throw new KubectlError(`invalid ${description} ${text}, expected key=value`);
  return [text.slice(0, equalsIndex), text.slice(equalsIndex + 1)];
}

/** Parses `a=1,b=2`. */
export function parseLabels(text: string | undefined): Record<string, string> | undefined {
  const pairs = text?.split(',').map((pair) => {
    if (pair.split('=').length !== 2) throw new KubectlError(`unexpected label spec: ${pair}`);
    return splitKeyValue(pair, 'label');
  });
  return pairs && Object.fromEntries(pairs);
}

/** Parses `cpu=0.5,memory=1Gi`, and gives the amounts their canonical form. */
export function parseResourceList(text: string | undefined): Record<string, string> | undefined {
  const pairs = text?.split(',').map((pair) => {
    const [name = '', amount, extraPart] = pair.split('=');
    if (amount === undefined || extraPart !== undefined)
      throw new KubectlError(`Invalid argument syntax ${pair}, expected <resource>=<value>`);
    const quantity = parseQuantity(amount);
    if (quantity !== undefined) return [name, quantity.text];
    throw new KubectlError(
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    );
  });
  return pairs && Object.fromEntries(pairs);
}
