export function parseCount(flag: string, text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new Error(`--${flag} must be 1 to ${max}, not '${text}'`);
}
