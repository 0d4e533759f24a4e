import { openQuestion } from '../tab/question.js';
import { Dialog } from '../ui/dialog.js';

export function QuestionDialog() {
  const question = openQuestion.value;
  if (question === undefined) return null;
  return (
    <Dialog
      key={question}
      title={question.title}
      actionLabel={question.actionLabel}
      onAction={() => question.answer(true)}
      onClose={() => question.answer(false)}
    >
      <p class="question-text">{question.text}</p>
    </Dialog>
  );
}
