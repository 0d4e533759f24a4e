/**
 * Returns the copy of a string that V8 uses as a property name. V8 compares such strings by their address. In
 * contrast, a string that results from slicing or concatenation is compared character by character in every
 * look-up.
 */
export function internString(name: string): string {
  const holder: Record<string, boolean> = Object.create(null);
  holder[name] = true;
  return Object.keys(holder)[0] ?? name;
}
