import type { Lesson, ScenarioEvent } from '@kubelab/chaos';
import { styled, type Terminal } from '@kubelab/terminal';
import { withWrapperScript } from '../../cluster/data-directory.js';
import type { CommandHost } from '../../host/command-host.js';
import { wrapText } from '../../host/words.js';

const wrapWidth = 100;

type WaitingEvent = Extract<ScenarioEvent, { readonly state: 'waiting' }>;

/**
 * Presents `kubelab scenario run --step` in the terminal. It explains the upcoming steps and asks the learner
 * to predict the result. After the steps have run, it prints the prediction and the correct answer.
 */
export class LessonPresenter {
  readonly #terminal: Terminal;
  readonly #kubelabCommand: string | undefined;
  /** Resolves with a line of the learner's input, or undefined if there is no input or after Ctrl-C. */
  readonly #readLine: () => Promise<string | undefined>;
  #openQuestion: { readonly lesson: Lesson; readonly prediction: string } | undefined;

  constructor(
    { terminal, env }: Pick<CommandHost, 'terminal' | 'env'>,
    readLine: () => Promise<string | undefined>,
  ) {
    this.#kubelabCommand = env.KUBELAB_COMMAND;
    this.#terminal = terminal;
    this.#readLine = readLine;
  }

  /** Resolves when the learner wants to continue. */
  async present({ lesson }: WaitingEvent): Promise<void> {
    this.revealAnswer();
    const { explain: explanation, ask: question } = lesson;
    this.#print('', ...wrapText(explanation, wrapWidth));
    if (question !== undefined)
      this.#print('', ...wrapText(question, wrapWidth).map((line) => styled(this.#terminal, 'bold', line)));
    const prompt =
      question === undefined ? 'Press Enter to continue.' : 'Type your prediction, or just press Enter.';
    this.#terminal.progress(prompt);
    const prediction = (await this.#readLine()) ?? '';
    this.#openQuestion = { lesson, prediction: prediction.trim() };
  }

  /** Prints the correct answer to the pending question, and commands to verify it. */
  revealAnswer(): void {
    const { lesson, prediction } = this.#openQuestion ?? {};
    this.#openQuestion = undefined;
    if (lesson?.answer === undefined) return;
    this.#print('');
    if (prediction !== undefined && prediction !== '') this.#print(`You expected: ${prediction}`);
    this.#print(...wrapText(`Answer: ${lesson.answer}`, wrapWidth));
    // `look` lists the commands with which the learner can inspect the result.
    if (lesson.look !== undefined)
      this.#print(
        '',
        'Verify it in a second terminal:',
        ...lesson.look.map((line) => `  ${withWrapperScript(line, this.#kubelabCommand)}`),
      );
  }

  #print(...lines: readonly string[]): void {
    for (const line of lines) this.#terminal.print(line);
  }
}
