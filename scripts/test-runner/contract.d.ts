// The option and result types of the test runner behind `npm test`.

/** The result of one test file. */
export interface FileResult {
  /** The compiled file, relative to the repository root. */
  readonly file: string;
  readonly ok: boolean;
  /** The file's stdout and stderr. */
  readonly output: string;
  readonly tookMs: number;
  readonly cpuSeconds: number;
  /** The machine's CPU pressure while the file ran, from 0 to 1. */
  readonly pressure?: number;
  /** Assertion counts. */
  readonly passed: number;
  readonly failed: number;
}

export interface ProcessOptions {
  /** The timeout for each file. */
  readonly limitSeconds: number;
  readonly env: NodeJS.ProcessEnv;
  /** A command that runs each test process, with its arguments. */
  readonly commandPrefix?: readonly string[];
  /** Runs each file in its own process, with an unmodified tap. */
  readonly isolate?: boolean;
}

export interface RunOptions extends ProcessOptions {
  /** The number of test processes that run in parallel. */
  readonly jobs: number;
  /** If at most this many files fail, those that `mayRepeat` selects run once more, alone. */
  readonly again?: number;
  readonly mayRepeat?: (result: FileResult) => boolean;
  /**
   * Selects test files that mostly wait and use little CPU. They run in a second pool, also of size `jobs`.
   */
  readonly isMostlyIdle?: (file: string) => boolean;
  /** Selects test files that need the whole machine. They run last, one at a time. */
  readonly isExclusive?: (file: string) => boolean;
  /** Files in the same group share a process. */
  readonly groupOf?: (file: string) => string | undefined;
  /**
   * Returns the setup, such as a build, that must finish before the test file starts. The file fails if the
   * promise resolves to false.
   */
  readonly setUpOf?: (file: string) => Promise<boolean> | undefined;
}
