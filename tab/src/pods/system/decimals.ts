// The %f, %e and %g conversions of C, for finite numbers that are not negative. C rounds an exact tie to the
// even digit and toFixed() rounds it up, so these functions calculate with exact fractions instead.

/** Returns `value * 10 ** power`, rounded to the nearest integer. */
function scaleAndRound(value: number, power: number): bigint {
  let scaledValue = value;
  let denominator = 10n ** BigInt(Math.max(0, -power));
  while (!Number.isInteger(scaledValue)) {
    scaledValue *= 2;
    denominator *= 2n;
  }
  const numerator = BigInt(scaledValue) * 10n ** BigInt(Math.max(0, power));
  const quotient = numerator / denominator;
  const excessOverHalf = 2n * (numerator % denominator) - denominator;
  const roundsUp = excessOverHalf > 0n || (excessOverHalf === 0n && quotient % 2n === 1n);
  return roundsUp ? quotient + 1n : quotient;
}

function insertDecimalPoint(integer: bigint, decimals: number): string {
  const digits = String(integer).padStart(decimals + 1, '0');
  return decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}

/** Returns the power of ten of the first digit, after rounding to `decimals` further digits. */
function decimalExponent(value: number, decimals: number): number {
  // toExponential() is safe here: the exponent only changes when a value such as 9.5 rounds up to 10, and
  // both tie-breaking rules agree in that case.
  return Number(value.toExponential(decimals).split('e')[1]);
}

export function fixedNotation(value: number, decimals: number): string {
  return insertDecimalPoint(scaleAndRound(value, decimals), decimals);
}

export function exponentNotation(value: number, decimals: number): string {
  const exponent = decimalExponent(value, decimals);
  const mantissa = insertDecimalPoint(scaleAndRound(value, decimals - exponent), decimals);
  return `${mantissa}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}

export function generalNotation(value: number, significantDigits: number): string {
  const decimals = Math.max(significantDigits, 1) - 1;
  const exponent = decimalExponent(value, decimals);
  const isFixed = exponent >= -4 && exponent <= decimals;
  const text = isFixed ? fixedNotation(value, decimals - exponent) : exponentNotation(value, decimals);
  return text.replace(/(?:\.0*|(\.\d*[1-9])0*)(?=e|$)/, '$1');
}
