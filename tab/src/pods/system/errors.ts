/** The longest file, variable, command line, or text that waits in a pipe, in characters. */
export const textLengthMax = 1_048_576;

/** Makes a program exit. It is printed as `PROGRAM: MESSAGE`. */
export class ProgramError extends Error {
  override readonly name = 'ProgramError';
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** Rejects input that is outside the subset in docs/reference/browser-shell.md. */
export class UnsupportedError extends ProgramError {
  constructor(feature: string) {
    super(`not supported in the browser: ${feature}`, 2);
  }
}

export function checkLength(text: string): string {
  if (text.length > textLengthMax) {
    throw new ProgramError(`text exceeds the limit of ${textLengthMax} characters`);
  }
  return text;
}
