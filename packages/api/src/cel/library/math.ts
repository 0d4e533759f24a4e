import { listCost } from '../cost.js';
import { declare, type Library } from '../functions.js';
import { EvaluationError, Uint, type Value } from '../values.js';
import { int, isLess, uint } from './standard.js';

const numericTypes = ['int', 'uint', 'double'];
const uintMax = 2n ** 64n - 1n;

function extremumFunctions(name: string, isBetter: (a: Value, b: Value) => boolean): Library {
  const pickFromList = (list: readonly Value[]) => {
    const [first, ...others] = list;
    if (first === undefined) throw new EvaluationError(`math.@${name}(list) argument must not be empty`);
    return others.reduce((best, candidate) => (isBetter(candidate, best) ? candidate : best), first);
  };
  const functionName = name === 'min' ? 'least' : 'greatest';
  const pickFromPair = (a: Value, b: Value) => pickFromList([a, b]);
  return [
    ...numericTypes.flatMap((type) => [
      declare(`math.${functionName}(${type}): ${type}`, (value: Value) => value),
      declare(
        `math.${functionName}(list<${type}>): ${type}`,
        (list: Value[]) => pickFromList(list),
        listCost,
      ),
      ...numericTypes.map((otherType) =>
        declare(
          `math.${functionName}(${type}, ${otherType}): ${type === otherType ? type : 'dyn'}`,
          pickFromPair,
        ),
      ),
    ]),
  ];
}

function round(value: number): number {
  // Halves are rounded away from zero.
  return value < 0 ? -Math.round(-value) : Math.round(value);
}

const sign = (value: number | bigint) => (value > 0 ? 1 : value < 0 ? -1 : 0);

function createShift(name: string, applyShift: (value: bigint, bitCount: bigint) => bigint) {
  return (value: bigint, bitCount: bigint) => {
    if (bitCount < 0n) throw new EvaluationError(`math.${name}() negative offset: ${bitCount}`);
    return bitCount >= 64n ? 0n : applyShift(BigInt.asUintN(64, value), bitCount);
  };
}
const shiftLeft = createShift('bitShiftLeft', (value, bitCount) => value << bitCount);
const shiftRight = createShift('bitShiftRight', (value, bitCount) => value >> bitCount);
const toInt64 = (value: bigint) => BigInt.asIntN(64, value);
const toUint64 = (value: bigint) => new Uint(BigInt.asUintN(64, value));

const bitOperators: Readonly<Record<string, (a: bigint, b: bigint) => bigint>> = {
  bitAnd: (a, b) => a & b,
  bitOr: (a, b) => a | b,
  bitXor: (a, b) => a ^ b,
};

/** cel-go's math extension. A macro turns more than two arguments of `least` and `greatest` into a list. */
export const mathLibrary: Library = [
  ...extremumFunctions('min', isLess),
  ...extremumFunctions('max', (a, b) => isLess(b, a)),
  declare('math.ceil(double): double', Math.ceil),
  declare('math.floor(double): double', Math.floor),
  declare('math.round(double): double', round),
  declare('math.trunc(double): double', Math.trunc),
  declare('math.isInf(double): bool', (value: number) => Math.abs(value) === Infinity),
  declare('math.isNaN(double): bool', Number.isNaN),
  declare('math.isFinite(double): bool', Number.isFinite),
  declare('math.abs(double): double', Math.abs),
  declare('math.abs(int): int', (value: bigint) => int(value < 0n ? -value : value)),
  declare('math.abs(uint): uint', (value: Uint) => value),
  declare('math.sign(double): double', (value: number) => (Number.isNaN(value) ? value : sign(value))),
  declare('math.sign(int): int', (value: bigint) => BigInt(sign(value))),
  declare('math.sign(uint): uint', ({ value }: Uint) => uint(BigInt(sign(value)))),
  declare('math.sqrt(double): double', Math.sqrt),
  declare('math.sqrt(int): double', (value: bigint) => Math.sqrt(Number(value))),
  declare('math.sqrt(uint): double', ({ value }: Uint) => Math.sqrt(Number(value))),
  ...Object.entries(bitOperators).flatMap(([name, combine]) => [
    declare(`math.${name}(int, int): int`, (a: bigint, b: bigint) => toInt64(combine(a, b))),
    declare(`math.${name}(uint, uint): uint`, (a: Uint, b: Uint) => toUint64(combine(a.value, b.value))),
  ]),
  declare('math.bitNot(int): int', (value: bigint) => toInt64(~value)),
  declare('math.bitNot(uint): uint', ({ value }: Uint) => toUint64(value ^ uintMax)),
  declare('math.bitShiftLeft(int, int): int', (value: bigint, bitCount: bigint) =>
    toInt64(shiftLeft(value, bitCount)),
  ),
  declare('math.bitShiftLeft(uint, int): uint', ({ value }: Uint, bitCount: bigint) =>
    toUint64(shiftLeft(value, bitCount)),
  ),
  declare('math.bitShiftRight(int, int): int', (value: bigint, bitCount: bigint) =>
    toInt64(shiftRight(value, bitCount)),
  ),
  declare('math.bitShiftRight(uint, int): uint', ({ value }: Uint, bitCount: bigint) =>
    toUint64(shiftRight(value, bitCount)),
  ),
];
