import { UsageError } from '@kubelab/terminal';
import type { Flag, Warn } from './contract.js';

/**
 * Parses the command lines that envtest passes to etcd and kube-apiserver, with the syntax of Kubernetes' Go
 * programs: `--name=value` or `--name value`, `_` in place of `-`, and repeated flags. Unknown flags only
 * cause a warning. Invalid values throw UsageError.
 */
export class GoFlags<Name extends string> {
  readonly #values = new Map<string, string[]>();

  constructor(knownFlags: Readonly<Record<Name, Flag>>, args: readonly string[], warn: Warn) {
    const flags = new Map<string, Flag>(Object.entries(knownFlags));
    const remainingArgs = [...args];
    for (let arg = remainingArgs.shift(); arg !== undefined; arg = remainingArgs.shift()) {
      // envtest's flag templates may expand to empty arguments.
      if (arg === '') continue;
      const [, rawName, inlineValue] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
      if (rawName === undefined) throw new UsageError(`'${arg}' is not a flag`, 2);
      const name = rawName.replaceAll('_', '-');
      const flag = flags.get(name);
      const takeNextValue = () =>
        remainingArgs[0]?.startsWith('-') === false ? remainingArgs.shift() : undefined;
      const value = inlineValue ?? (flag?.isBoolean === true ? 'true' : takeNextValue());
      if (flag === undefined) warn(`--${name} has no effect in kubelab`);
      else if (value === undefined) throw new UsageError(`--${name} needs a value`, 2);
      else this.#values.set(name, [...(this.#values.get(name) ?? []), value]);
    }
  }

  /** The values of a repeated flag, without empty ones. */
  getAll(name: Name): string[] {
    return (this.#values.get(name) ?? []).filter((value) => value !== '');
  }

  /** The values of a repeated flag, each split at its commas. */
  getList(name: Name): string[] {
    return this.getAll(name).flatMap((value) => value.split(','));
  }

  /** Returns the flag's value. If the flag is repeated, the last value wins. */
  getString(name: Name, fallback = ''): string {
    return this.#values.get(name)?.at(-1) || fallback;
  }

  getRequired(name: Name): string {
    if (this.getString(name) === '') throw new UsageError(`--${name} is required`, 2);
    return this.getString(name);
  }

  getBoolean(name: Name, fallback: boolean): boolean {
    const text = this.getString(name, String(fallback));
    if (!/^([01tf]|true|false)$/i.test(text)) throw this.invalidValueError(name, 'true or false');
    return /^[1t]/i.test(text);
  }

  getInteger(name: Name, fallback: number): number {
    const text = this.getString(name, String(fallback));
    if (!/^\d{1,15}$/.test(text)) throw this.invalidValueError(name, 'a whole number');
    return Number(text);
  }

  invalidValueError(name: Name, expected: string, value = this.getString(name)): UsageError {
    return new UsageError(`--${name} must be ${expected}, not '${value}'`, 2);
  }
}
