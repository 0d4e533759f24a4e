export { durationMs as parseDuration } from '@kubelab/world/duration';

/** Formats a measured time for people: `891 ms`, `1.4 s`, `1m15s`. */
export function humanDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return ms < 60_000 ? `${(ms / 1_000).toFixed(1)} s` : formatDuration(Math.round(ms / 1_000) * 1_000);
}

/** Formats milliseconds as a text that parseDuration accepts: 90,000 -> `1m30s`. */
export function formatDuration(ms: number): string {
  if (ms < 0) return `-${formatDuration(-ms)}`;
  if (ms === 0) return '0s';
  const units: readonly (readonly [string, number])[] = [
    ['h', 3_600_000],
    ['m', 60_000],
    ['s', 1_000],
    ['ms', 1],
  ];
  let remainingMs = ms;
  let text = '';
  for (const [unit, unitSize] of units) {
    const count = unit === 'ms' ? Number(remainingMs.toFixed(3)) : Math.floor(remainingMs / unitSize);
    if (count === 0) continue;
    text += `${count}${unit}`;
    remainingMs -= count * unitSize;
  }
  return text;
}

const bytesPerUnit: Readonly<Record<string, number>> = {
  B: 1,
  KB: 1_000,
  MB: 1_000_000,
  KiB: 1_024,
  MiB: 1_048_576,
};

/** Parses `64KB/s`, `1MiB/s` or `500B/s` into bytes per second. */
export function parseBandwidth(text: string): number | undefined {
  const [, numberText, unit = ''] = /^(\d+(?:\.\d+)?)(B|KB|MB|KiB|MiB)\/s$/.exec(text) ?? [];
  const unitSize = bytesPerUnit[unit];
  return numberText === undefined || unitSize === undefined ? undefined : Number(numberText) * unitSize;
}

export function formatBandwidth(bytesPerSecond: number): string {
  const unit = bytesPerSecond >= 1e6 ? 'MB' : bytesPerSecond >= 1e3 ? 'KB' : 'B';
  return `${Number((bytesPerSecond / (bytesPerUnit[unit] ?? 1)).toFixed(3))}${unit}/s`;
}

/** Parses `5%` or `0.05`. */
export function parseRate(text: string): number | undefined {
  const [, numberText, percentSign] = /^(\d+(?:\.\d+)?)(%?)$/.exec(text) ?? [];
  if (numberText === undefined) return undefined;
  const rate = percentSign === '%' ? Number(numberText) / 100 : Number(numberText);
  return rate <= 1 ? rate : undefined;
}

export function formatRate(rate: number): string {
  return `${Number((rate * 100).toFixed(4))}%`;
}
