const textLengthMax = 512;

export function isLong(text: string | undefined): boolean {
  return text !== undefined && text.length > textLengthMax;
}

/**
 * Cuts a text for a record that is kept for a while. Clients choose the length of paths, keys and names. The
 * result is a copy, because in V8 a substring keeps the whole original string in memory.
 */
export function shortText(text: string): string {
  return isLong(text) ? Buffer.from(text.slice(0, textLengthMax)).toString() : text;
}
