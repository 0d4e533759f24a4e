import { enforceLengthLimit, ProgramError, textLengthMax, UnsupportedError } from '../../system/errors.js';
import { parseInputValue, splitText, toNumber, toText, type Value } from './values.js';

const fieldsMax = 10_000;
const storedLengthMax = 16 * textLengthMax;

/** A variable, an element or a field, whose subscripts have been evaluated. */
export interface Reference {
  get(): Value;
  set(value: Value): void;
}

/** The variables, arrays and current record of one run of awk. */
export class AwkMemory {
  readonly #variables = new Map<string, Value>(
    Object.entries({ FS: ' ', OFS: ' ', ORS: '\n', SUBSEP: '\x1c', NR: 0, FNR: 0, FILENAME: '' }),
  );
  readonly #arrays = new Map<string, Map<string, Value>>();
  #record: Value = '';
  /** `$1`, `$2`, ... */
  #fields: Value[] = [];
  #storedLength = 0;

  variable(name: string): Reference {
    if (name === 'NF') {
      return { get: () => this.#fields.length, set: (value) => this.#setFieldCount(toFieldCount(value)) };
    }
    if (this.isArray(name)) throw new ProgramError(`${name} is an array`, 2);
    return {
      get: () => this.#variables.get(name),
      set: (value) => this.#variables.set(name, this.trackSize(value)),
    };
  }

  /** Reading an element creates it, as in every awk. */
  element(name: string, key: string): Reference {
    const array = this.array(name);
    if (!array.has(key)) array.set(this.trackSize(key), undefined);
    return { get: () => array.get(key), set: (value) => array.set(key, this.trackSize(value)) };
  }

  field(position: Value): Reference {
    const index = toFieldIndex(position);
    if (index === 0)
      return { get: () => this.#record, set: (value) => this.setRecord(this.trackSize(value)) };
    return {
      get: () => (index > this.#fields.length ? '' : this.#fields[index - 1]),
      set: (value) => {
        if (index > this.#fields.length) this.#setFieldCount(index);
        this.#fields[index - 1] = value;
        this.#setFieldCount(this.#fields.length);
      },
    };
  }

  isArray(name: string): boolean {
    return this.#arrays.has(name);
  }

  array(name: string): Map<string, Value> {
    if (this.#variables.has(name) || name === 'NF') throw new ProgramError(`${name} is not an array`, 2);
    const array = this.#arrays.get(name) ?? new Map<string, Value>();
    this.#arrays.set(name, array);
    return array;
  }

  /** Returns a variable such as FS as text. */
  variableText(name: string): string {
    return toText(this.#variables.get(name));
  }

  setRecord(record: Value): void {
    this.#record = record;
    this.#fields = splitText(toText(record), this.variableText('FS')).map(parseInputValue);
  }

  /** Starts the next record of the input. The input does not count towards the limit on stored text. */
  readRecord(line: string): void {
    for (const name of ['NR', 'FNR']) this.#variables.set(name, toNumber(this.#variables.get(name)) + 1);
    this.setRecord(parseInputValue(line));
  }

  /** Counts a value towards the limit on all text that a run stores and prints. */
  trackSize<T extends Value>(value: T): T {
    this.#storedLength += typeof value === 'number' ? 1 : toText(value).length;
    if (this.#storedLength <= storedLengthMax) return value;
    throw new ProgramError(`a program may store and print at most ${storedLengthMax} characters`, 2);
  }

  /** Sets the number of fields, and rebuilds the record from them. */
  #setFieldCount(length: number): void {
    if (length > fieldsMax) throw new ProgramError(`a record may have at most ${fieldsMax} fields`, 2);
    this.#fields = Array.from({ length }, (_, index) =>
      index < this.#fields.length ? this.#fields[index] : '',
    );
    const separator = this.variableText('OFS');
    const [first = '', ...otherFields] = this.#fields.map(toText);
    this.#record = parseInputValue(
      this.trackSize(
        otherFields.reduce((joinedText, text) => enforceLengthLimit(joinedText + separator + text), first),
      ),
    );
  }
}

function toFieldCount(value: Value): number {
  if (!/^(0|[1-9]\d*)$/.test(toText(value))) throw new UnsupportedError(`setting NF to '${toText(value)}'`);
  return toNumber(value);
}

function toFieldIndex(value: Value): number {
  const index = toNumber(value);
  if (index < 0) throw new UnsupportedError('a negative field number');
  return Math.trunc(index);
}
