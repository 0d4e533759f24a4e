import type { ChildProcess, World } from '@kubelab/world';

/**
 * The fallback polling interval, because a status word can get lost if the process runs under a
 * pseudo-terminal.
 */
const pollMs = 100;

/**
 * Receives the status words, such as `ready`, that a starting process writes to its file descriptor 3. This
 * saves the kubelet from polling status files every few milliseconds.
 */
export class StartupNotices {
  readonly #world: World;
  readonly #finalWord: string;
  readonly #waitersByWord = new Map<string, () => void>();
  readonly #receivedWords = new Set<string>();

  /** `finalWord` is the last word that the process writes. */
  constructor(world: World, finalWord: string) {
    this.#world = world;
    this.#finalWord = finalWord;
  }

  /** Pass this as the `notice` option of `processes.spawn()`. Returns true after the final word. */
  readonly onData = (text: string): boolean => {
    for (const word of text.split('\n')) {
      this.#receivedWords.add(word);
      this.#waitersByWord.get(word)?.();
    }
    return this.#receivedWords.has(this.#finalWord);
  };

  has(word: string): boolean {
    return this.#receivedWords.has(word);
  }

  /** Resolves when the process has written `word` or has exited, and otherwise after 100 ms. */
  async waitFor(word: string, child: Pick<ChildProcess, 'exited'>): Promise<void> {
    if (this.#receivedWords.has(word)) return;
    await new Promise<void>((resolve) => {
      const timer = this.#world.timers.setTimeout(resolve, pollMs);
      const wake = () => {
        timer.cancel();
        resolve();
      };
      this.#waitersByWord.set(word, wake);
      void child.exited.then(wake);
    });
  }
}
