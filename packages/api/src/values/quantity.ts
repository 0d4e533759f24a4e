/** A Kubernetes quantity (apimachinery pkg/api/resource) with its exact value. */
export interface Quantity {
  /** The exact value, multiplied by 10^9. */
  readonly nanos: bigint;
  /** The canonical form: `1000m` -> `1`, `1024Mi` -> `1Gi`. */
  readonly text: string;
}

const quantityPattern =
  /^([+-]?)(\d*(?:\.\d*)?)(?:(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)|[eE]([+-]?0*\d{1,2}))?$/;
/** A quantity string that is longer than this is invalid. */
const textLengthMax = 64;
const nanosPerUnit = 1_000_000_000n;
/** Larger amounts with a binary suffix are reduced to 2^63 - 1 units. */
const nanosMax = (2n ** 63n - 1n) * nanosPerUnit;
const decimalExponents: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  '': 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
};
const binarySuffixes = ['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

/** Cache of parsed quantities. Most pods use the same few values. */
const cache = new Map<string, Quantity>();
const cacheSizeMax = 1_000;

/** Returns undefined if the text is not a quantity. */
export function parseQuantity(input: string): Quantity | undefined {
  const cachedQuantity = cache.get(input);
  if (cachedQuantity !== undefined) return cachedQuantity;
  const quantity = parseUncached(input);
  if (quantity === undefined) return undefined;
  if (cache.size >= cacheSizeMax) cache.clear();
  cache.set(input, quantity);
  return quantity;
}

function parseUncached(input: string): Quantity | undefined {
  const match = input.length <= textLengthMax ? quantityPattern.exec(input) : null;
  if (match === null) return undefined;
  const [, sign, digits = '0', suffix = '', exponent] = match;
  const [integerPart = '0', fraction = ''] = digits.split('.');
  // A suffix without digits, such as `Mi`, means zero. Kubernetes rejects this form only for `Pi`, `Ei` and
  // exponents below -9.
  if (integerPart + fraction === '' && (input === '' || /^[PE]i$/.test(suffix) || Number(exponent) < -9))
    return undefined;
  const mantissa = BigInt(`${integerPart === '' ? '0' : integerPart}${fraction}`);
  const isBinary = binarySuffixes.includes(suffix);
  // Adding 9 to the power of ten converts units to billionths.
  const power =
    (exponent === undefined ? (decimalExponents[suffix] ?? 0) : Number(exponent)) - fraction.length + 9;
  const multiplier = isBinary ? 1024n ** BigInt(binarySuffixes.indexOf(suffix) + 1) : 1n;
  const scaledMantissa = mantissa * multiplier;
  // Like in Kubernetes, amounts are rounded up to a billionth.
  const divisor = power < 0 ? 10n ** BigInt(-power) : 1n;
  const uncappedNanos =
    power >= 0 ? scaledMantissa * 10n ** BigInt(power) : (scaledMantissa + divisor - 1n) / divisor;
  const magnitude = isBinary && uncappedNanos > nanosMax ? nanosMax : uncappedNanos;
  const nanos = sign === '-' ? -magnitude : magnitude;
  if (isBinary) return binaryQuantity(nanos);
  return { nanos, text: exponent === undefined ? decimalText(nanos) : exponentText(nanos) };
}

/** The value in the base unit, such as cores or bytes. Returns 0 for missing and invalid texts. */
export function quantityValue(input: string | undefined): number {
  const quantity = input === undefined ? undefined : parseQuantity(input);
  return quantity === undefined ? 0 : Number(quantity.nanos) / 1e9;
}

export function compareQuantities(a: string, b: string): number {
  const left = parseQuantity(a)?.nanos ?? 0n;
  const right = parseQuantity(b)?.nanos ?? 0n;
  return left < right ? -1 : left > right ? 1 : 0;
}

/**
 * Amounts below 1024 and amounts that are not whole get a decimal form: `0.5Ki` ->
 * `512`, `0.1Mi` -> `104857600m`.
 */
function binaryQuantity(nanos: bigint): Quantity {
  const isSmall = nanos > -1024n * nanosPerUnit && nanos < 1024n * nanosPerUnit;
  if (isSmall || nanos % nanosPerUnit !== 0n) return { nanos, text: decimalText(nanos) };
  let value = nanos / nanosPerUnit;
  let suffixIndex = -1;
  while (value % 1024n === 0n && suffixIndex < binarySuffixes.length - 1) {
    value /= 1024n;
    suffixIndex += 1;
  }
  return { nanos, text: `${value}${suffixIndex < 0 ? '' : binarySuffixes[suffixIndex]}` };
}

/** Formats with an exponent that is a multiple of three: `12e6`. */
function exponentText(nanos: bigint): string {
  if (nanos === 0n) return '0';
  let value = nanos;
  let exponent = -9;
  while (value % 1000n === 0n) {
    value /= 1000n;
    exponent += 3;
  }
  return `${value}${exponent === 0 ? '' : `e${exponent}`}`;
}

function decimalText(nanos: bigint): string {
  if (nanos === 0n) return '0';
  const suffixes = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
  let value = nanos;
  let suffixIndex = 0;
  while (value % 1000n === 0n && suffixIndex < suffixes.length - 1) {
    value /= 1000n;
    suffixIndex += 1;
  }
  return `${value}${suffixes[suffixIndex]}`;
}

/**
 * Adds two quantities. The sum uses the notation (binary or decimal) of `a`, or of `b` if `a` is zero:
 * `1Gi` and `1` give `1073741825`.
 */
export function addQuantities(a: string, b: string): string {
  return addSigned(a, b, 1n);
}

export function subtractQuantities(a: string, b: string): string {
  return addSigned(a, b, -1n);
}

function addSigned(a: string, b: string, sign: bigint): string {
  const left = parseQuantity(a)?.nanos ?? 0n;
  const nanos = left + sign * (parseQuantity(b)?.nanos ?? 0n);
  const notationSource = left === 0n ? b : a;
  return notationSource.endsWith('i') ? binaryQuantity(nanos).text : decimalText(nanos);
}

/** Rounds away from zero to a multiple of the unit: `100u` -> `1m`. */
export function roundUp(text: string, unit: '1m' | '1'): string {
  const stepNanos = unit === '1' ? nanosPerUnit : 1_000_000n;
  const nanos = parseQuantity(text)?.nanos ?? 0n;
  if (nanos % stepNanos === 0n) return text;
  const roundedNanos = (nanos / stepNanos + (nanos < 0n ? -1n : 1n)) * stepNanos;
  return text.includes('e') ? exponentText(roundedNanos) : decimalText(roundedNanos);
}
