import { signal } from '@preact/signals';

/** A question before the user's work is discarded or replaced. */
export interface Question {
  readonly title: string;
  readonly text: string;
  /** The label of the button that agrees. */
  readonly actionLabel: string;
}

export const openQuestion = signal<(Question & { answer(isAgreed: boolean): void }) | undefined>(undefined);

/** Returns whether the user agrees. An earlier question that is still open counts as declined. */
export function ask(question: Question): Promise<boolean> {
  openQuestion.peek()?.answer(false);
  return new Promise((resolve) => {
    const answer = (isAgreed: boolean) => {
      if (openQuestion.peek()?.answer === answer) openQuestion.value = undefined;
      resolve(isAgreed);
    };
    openQuestion.value = { ...question, answer };
  });
}
