import {
  addQuantities,
  compareQuantities,
  parseQuantity,
  quantityValue,
  subtractQuantities,
} from '../../values/quantity.js';
import { parsingCost } from '../cost.js';
import { declare, type Library } from '../functions.js';
import { EvaluationError, Opaque } from '../values.js';

const type = 'kubernetes.Quantity';
const nanosPerUnit = 1_000_000_000n;
const quantityPattern = '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$';

export class Quantity extends Opaque {
  override readonly typeName = type;
  readonly text: string;

  constructor(text: string) {
    super();
    const parsed = parseQuantity(text);
    if (parsed === undefined)
      throw new EvaluationError(`quantities must match the regular expression '${quantityPattern}'`);
    this.text = parsed.text;
  }

  get nanos(): bigint {
    return parseQuantity(this.text)?.nanos ?? 0n;
  }

  override equals(other: Opaque): boolean {
    return other instanceof Quantity && compareQuantities(this.text, other.text) === 0;
  }
}

const compare = (a: Quantity, b: Quantity) => compareQuantities(a.text, b.text);

/** Kubernetes' CEL library for resource quantities, such as `quantity('1Gi').asInteger()`. */
export const quantityLibrary: Library = [
  declare(`quantity(string): ${type}`, (text: string) => new Quantity(text), parsingCost),
  declare('isQuantity(string): bool', (text: string) => parseQuantity(text) !== undefined, parsingCost),
  declare(`${type}->isLessThan(${type}): bool`, (a: Quantity, b: Quantity) => compare(a, b) < 0),
  declare(`${type}->isGreaterThan(${type}): bool`, (a: Quantity, b: Quantity) => compare(a, b) > 0),
  declare(`${type}->compareTo(${type}): int`, (a: Quantity, b: Quantity) => BigInt(Math.sign(compare(a, b)))),
  declare(`${type}->asInteger(): int`, ({ nanos }: Quantity) => {
    if (nanos % nanosPerUnit !== 0n) throw new EvaluationError('cannot convert value to integer');
    return nanos / nanosPerUnit;
  }),
  declare(`${type}->isInteger(): bool`, ({ nanos }: Quantity) => nanos % nanosPerUnit === 0n),
  declare(`${type}->asApproximateFloat(): double`, ({ text }: Quantity) => quantityValue(text)),
  declare(`${type}->sign(): int`, ({ nanos }: Quantity) => (nanos === 0n ? 0n : nanos < 0n ? -1n : 1n)),
  declare(
    `${type}->add(${type}): ${type}`,
    (a: Quantity, b: Quantity) => new Quantity(addQuantities(a.text, b.text)),
  ),
  declare(
    `${type}->add(int): ${type}`,
    (a: Quantity, b: bigint) => new Quantity(addQuantities(a.text, String(b))),
  ),
  declare(
    `${type}->sub(${type}): ${type}`,
    (a: Quantity, b: Quantity) => new Quantity(subtractQuantities(a.text, b.text)),
  ),
  declare(
    `${type}->sub(int): ${type}`,
    (a: Quantity, b: bigint) => new Quantity(subtractQuantities(a.text, String(b))),
  ),
];
