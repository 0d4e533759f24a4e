/**
 * The maximum length, in characters, of a file, variable, command line or pipe buffer in the simulated shell.
 */
export const textLengthMax = 1_048_576;

/** Thrown by a simulated program to exit with an error. The error is printed as `PROGRAM: MESSAGE`. */
export class ProgramError extends Error {
  override readonly name = 'ProgramError';
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/**
 * Thrown for a feature that the simulated shell does not implement. The supported features are listed in
 * docs/reference/browser-shell.md.
 */
export class UnsupportedError extends ProgramError {
  constructor(feature: string) {
    super(`not supported in the browser: ${feature}`, 2);
  }
}

export function enforceLengthLimit(text: string): string {
  if (text.length > textLengthMax) {
    throw new ProgramError(`text exceeds the limit of ${textLengthMax} characters`);
  }
  return text;
}
