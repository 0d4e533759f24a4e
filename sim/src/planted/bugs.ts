/**
 * A deliberate bug, which the simulation plants (injects) to prove that one of its checks detects it.
 * store-bugs.ts, controller-bugs.ts and history-bugs.ts list the bugs of each service.
 *
 * A bug is a text replacement in the service's compiled JavaScript, which hooks.ts applies when a module is
 * loaded. The service therefore has no switches for bugs. For example, this edit lets a Raft leader commit an
 * entry of an earlier term:
 *
 *     { file: 'raft/leader.js', find: 'if (log.termAt(index) !== term)', replace: 'if (false)' }
 *
 * test/planted.test.ts fails if the code changes so that an edit no longer matches.
 */
export interface PlantedBug {
  /** The incorrect behaviour, as `--help` prints it. */
  readonly effect: string;
  /**
   * The property or check that must fail. Other failures do not count as a detection, because a broken edit
   * can cause them too.
   */
  readonly breaks: string;
  readonly edits: readonly Edit[];
}

export interface Edit {
  /** Path below the service's `dist/src`. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/**
 * Applies the edits of one file. Throws if an edit does not match exactly once: then the code has changed,
 * and the bug's edits need an update.
 */
export function applyEdits(code: string, edits: readonly Edit[]): string {
  return edits.reduce((text, { file, find, replace }) => {
    const parts = text.split(find);
    if (parts.length !== 2)
      throw new Error(`${file} contains this ${parts.length - 1} times instead of once: ${find}`);
    return parts.join(replace);
  }, code);
}
