import type { YamlNode } from '@kubelab/api';
import { UserFileError } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';

/** An error in a configuration. The message names the field and the expected value. */
export class ConfigError extends UserFileError {
  override readonly name = 'ConfigError';
  constructor(reason: string, line?: number) {
    super({ line }, reason);
  }
}

/**
 * Reads and validates one value of the parsed scheduler configuration. Tracks the value's field path and line
 * number for error messages.
 */
export class ConfigReader {
  readonly value: unknown;
  readonly path: string;
  /** The YAML node that provides the line number. An absent value uses the node of its nearest ancestor. */
  readonly #yamlNode: YamlNode | undefined;

  constructor(value: unknown, path: string, node?: YamlNode) {
    this.#yamlNode = node;
    this.value = value;
    this.path = path;
  }

  get isAbsent(): boolean {
    return this.value === undefined || this.value === null;
  }

  fail(problem: string): never {
    throw new ConfigError(`${this.path}: ${problem}`, this.#yamlNode?.line);
  }

  field(name: string): ConfigReader {
    if (this.isAbsent) return new ConfigReader(undefined, `${this.path}.${name}`, this.#yamlNode);
    if (typeof this.value !== 'object' || Array.isArray(this.value)) this.fail('must be an object');
    return new ConfigReader(
      propertiesOf(this.value)[name],
      `${this.path}.${name}`,
      this.#yamlField(name)?.node ?? this.#yamlNode,
    );
  }

  #yamlField(name: string) {
    return this.#yamlNode?.is === 'map' ? this.#yamlNode.fields.get(name) : undefined;
  }

  /** Rejects unknown fields, such as misspelt ones. */
  allowFields(...names: readonly string[]): this {
    if (this.isAbsent) return this;
    if (typeof this.value !== 'object' || Array.isArray(this.value)) this.fail('must be an object');
    const unknownField = Object.keys(propertiesOf(this.value)).find((name) => !names.includes(name));
    if (unknownField !== undefined)
      throw new ConfigError(
        `${this.path}: unknown field "${unknownField}"`,
        this.#yamlField(unknownField)?.line,
      );
    return this;
  }

  list(): ConfigReader[] {
    if (this.isAbsent) return [];
    if (!Array.isArray(this.value)) this.fail('must be a list');
    const items: readonly unknown[] = this.value;
    const nodes = this.#yamlNode?.is === 'list' ? this.#yamlNode.items : [];
    return items.map((item, index) => new ConfigReader(item, `${this.path}[${index}]`, nodes[index]));
  }

  string(): string {
    return typeof this.value === 'string' ? this.value : this.fail('must be a string');
  }

  oneOf<T extends string>(allowed: readonly T[]): T {
    return allowed.find((known) => known === this.value) ?? this.fail(`must be one of ${allowed.join(', ')}`);
  }

  integerInRange(min: number, max: number): number {
    const { value } = this;
    if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
      this.fail(`must be a whole number from ${min} to ${max}`);
    return value;
  }

  boolean(): boolean {
    return typeof this.value === 'boolean' ? this.value : this.fail('must be true or false');
  }

  strings(): string[] {
    return this.list().map((item) => item.string());
  }

  optional<T>(read: (reader: this) => T): T | undefined {
    return this.isAbsent ? undefined : read(this);
  }
}
