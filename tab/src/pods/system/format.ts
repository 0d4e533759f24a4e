import { exponentNotation, fixedNotation, generalNotation } from './decimals.js';
import { enforceLengthLimit, UnsupportedError } from './errors.js';

/** The arguments of a format. The shell's printf and awk convert them by different rules. */
export interface FormatArguments {
  /** Converts the text between two conversions. */
  convertLiteral(text: string): string;
  /** Consumes the argument of `%s`, `%b` or `%c`. */
  nextText(letter: string): string;
  /** Consumes the argument of `%d`, `%i`, `%u`, `%o`, `%x` or `%X`. */
  nextInteger(letter: string): bigint;
  nextFloat(): number;
}

interface Conversion {
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
  readonly letter: string;
}

const radixes = new Map(Object.entries({ d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 }));
const floatFormatters = new Map(
  Object.entries({ f: fixedNotation, e: exponentNotation, g: generalNotation }),
);
const supportedConversion = /^%([-+ 0]*)([1-9]\d{0,2})?(?:\.(\d{0,2}))?([sbcdiuoxXfeEgG])$/;

/** Applies a format once, like printf(3). */
export function applyFormat(format: string, args: FormatArguments): string {
  let output = '';
  for (const [piece] of format.matchAll(/[^%]+|%[-+ #'\d.*$]*.?/gs)) {
    if (piece === '%%') output += '%';
    else if (piece.startsWith('%')) output += convert(parseConversion(piece), args);
    else output += args.convertLiteral(piece);
    enforceLengthLimit(output);
  }
  return output;
}

function parseConversion(text: string): Conversion {
  const [, flags = '', width = '0', precision, letter] = supportedConversion.exec(text) ?? [];
  if (letter === undefined) throw new UnsupportedError(`the conversion ${text}`);
  // C leaves the result of these combinations undefined.
  if (('sbc'.includes(letter) && flags.includes('0')) || (letter === 'c' && precision !== undefined)) {
    throw new UnsupportedError(`the conversion ${text}`);
  }
  return {
    flags,
    width: Number(width),
    precision: precision === undefined ? undefined : Number(precision),
    letter,
  };
}

function convert(conversion: Conversion, args: FormatArguments): string {
  const { letter, precision } = conversion;
  const radix = radixes.get(letter);
  if (radix !== undefined) return convertInteger(conversion, args.nextInteger(letter), radix);
  const formatFloat = floatFormatters.get(letter.toLowerCase());
  if (formatFloat !== undefined) {
    const value = args.nextFloat();
    const isNegative = value < 0 || Object.is(value, -0);
    return padNumber(
      conversion,
      signPrefix(conversion, isNegative),
      formatFloat(Math.abs(value), precision ?? 6),
    );
  }
  const text = args.nextText(letter);
  const truncatedText = text.slice(0, letter === 'c' ? 1 : precision);
  if (
    (letter === 'c' || precision !== undefined) &&
    Buffer.byteLength(truncatedText) !== truncatedText.length
  ) {
    throw new UnsupportedError('truncating text that is not ASCII');
  }
  return pad(conversion, truncatedText);
}

function convertInteger(conversion: Conversion, value: bigint, radix: number): string {
  const { flags, letter, precision } = conversion;
  const isSigned = letter === 'd' || letter === 'i';
  const magnitude = BigInt.asUintN(64, isSigned && value < 0n ? -value : value);
  const sign = isSigned ? signPrefix(conversion, value < 0n) : '';
  if (precision === undefined) return padNumber(conversion, sign, magnitude.toString(radix));
  const digits = magnitude === 0n ? '' : magnitude.toString(radix);
  return padNumber(
    { ...conversion, flags: flags.replaceAll('0', '') },
    sign,
    digits.padStart(precision, '0'),
  );
}

function signPrefix({ flags }: Conversion, isNegative: boolean): string {
  if (isNegative) return '-';
  if (flags.includes('+')) return '+';
  return flags.includes(' ') ? ' ' : '';
}

function padNumber(conversion: Conversion, sign: string, digits: string): string {
  const { flags, width, letter } = conversion;
  const padsWithZeros = flags.includes('0') && !flags.includes('-');
  const text = sign + digits.padStart(padsWithZeros ? width - sign.length : 0, '0');
  return pad(conversion, 'XEG'.includes(letter) ? text.toUpperCase() : text);
}

/** The width counts bytes, as in C. */
function pad({ flags, width }: Conversion, text: string): string {
  const padding = ' '.repeat(Math.max(0, width - Buffer.byteLength(text)));
  return flags.includes('-') ? text + padding : padding + text;
}
