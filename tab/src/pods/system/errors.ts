/** The longest file, variable, command line, or text that waits in a pipe, in characters. */
export const textLengthMax = 1_048_576;

/** Ends a program. It is printed as `PROGRAM: MESSAGE`. */
export class ProgramError extends Error {
  override readonly name = 'ProgramError';
  readonly exitCode: number;

  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

export function limited(text: string): string {
  if (text.length > textLengthMax)
    throw new ProgramError(`a text may have at most ${textLengthMax} characters`);
  return text;
}
