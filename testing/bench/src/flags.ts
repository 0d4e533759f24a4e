/** Returns command-line arguments: each flag followed by its value, in the order given. */
export function flagArgs(flags: Readonly<Record<`--${string}`, string>>): string[] {
  return Object.entries(flags).flat();
}
