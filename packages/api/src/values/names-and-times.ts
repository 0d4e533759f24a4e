// Generates names and hashes, and formats ages and timestamps, for API objects.

import { canonicalKey } from '../json/json.js';

/** Characters of generated names. There are no vowels, so that no words appear (apimachinery util/rand). */
const alphabet = 'bcdfghjklmnpqrstvwxz2456789';
const suffixLength = 5;
const generatedNameMax = 63;

/** Appends random characters to a prefix: `web-` -> `web-x7k2p`. */
export function generateName(prefix: string, random: { int(maxExclusive: number): number }): string {
  let name = prefix.slice(0, generatedNameMax - suffixLength);
  for (let added = 0; added < suffixLength; added += 1) name += alphabet[random.int(alphabet.length)];
  return name;
}

/** A short stable hash of a value: FNV-1a over its JSON with sorted keys, in characters that labels allow. */
export function stableHash(value: unknown, collisionCount = 0): string {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(`${canonicalKey(value)}#${collisionCount}`)) {
    hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  }
  // Each decimal digit becomes a letter of `alphabet`. 48 is the character code of "0".
  return [...String(hash)].map((digit) => alphabet[(digit.charCodeAt(0) - 48) * 2 + 1]).join('');
}

/** Formats durations like Kubernetes' HumanDuration: `5m3s`, `2d`, `3y40d`. */
export function formatAge(ms: number): string {
  if (!Number.isFinite(ms)) return '<unknown>';
  const seconds = Math.floor(ms / 1000);
  if (seconds < -1) return '<invalid>';
  if (seconds < 0) return '0s';
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const days = Math.floor(hours / 24);
  const years = Math.floor(days / 365);
  const formatTwoUnits = (count: number, unit: string, remainder: number, remainderUnit: string) =>
    remainder === 0 ? `${count}${unit}` : `${count}${unit}${remainder}${remainderUnit}`;
  if (seconds < 120) return `${seconds}s`;
  if (minutes < 10) return formatTwoUnits(minutes, 'm', seconds % 60, 's');
  if (hours < 3) return `${minutes}m`;
  if (hours < 8) return formatTwoUnits(hours, 'h', minutes % 60, 'm');
  if (hours < 48) return `${hours}h`;
  if (days < 8) return formatTwoUnits(days, 'd', hours % 24, 'h');
  if (years < 2) return `${days}d`;
  return years < 8 ? formatTwoUnits(years, 'y', days % 365, 'd') : `${years}y`;
}

let cachedTimestamp = { second: Number.NaN, text: '' };

/**
 * Formats a time like metav1.Time: RFC 3339 in whole seconds. Caches the last result, because most calls are
 * for the current second.
 */
export function timestamp(ms: number): string {
  const second = Math.floor(ms / 1_000);
  if (second !== cachedTimestamp.second)
    cachedTimestamp = { second, text: `${new Date(ms).toISOString().slice(0, 19)}Z` };
  return cachedTimestamp.text;
}

/** Formats a time like metav1.MicroTime, with six decimals. */
export function microTimestamp(ms: number): string {
  return new Date(ms).toISOString().replace('Z', '000Z');
}

const rfc3339Pattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.(\d{1,9}))?(?:Z|[+-]\d\d:\d\d)$/;

/**
 * Converts an RFC 3339 time to Kubernetes' form: UTC, in whole seconds or with six decimals.
 * Returns undefined if it is invalid.
 */
export function canonicalTime(text: string, isMicro: boolean): string | undefined {
  const match = rfc3339Pattern.exec(text);
  const ms = Date.parse(text);
  if (match === null || Number.isNaN(ms)) return undefined;
  const wholeSecondTimestamp = timestamp(ms);
  return isMicro
    ? wholeSecondTimestamp.replace('Z', `.${(match[1] ?? '').padEnd(6, '0').slice(0, 6)}Z`)
    : wholeSecondTimestamp;
}
