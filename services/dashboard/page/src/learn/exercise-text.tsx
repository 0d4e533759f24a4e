import type { ExerciseSummary } from '@kubelab/chaos';

/** Shows a text of an exercise, in which backticks mark code. */
export function WithCode({ text }: { readonly text: string }) {
  return (
    <>{text.split(/`([^`]+)`/).map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>
  );
}

export function Paragraphs({ text }: { readonly text: string }) {
  return (
    <>
      {text.split(/\n\s*\n/).map((paragraph, at) => (
        <p key={at}>
          <WithCode text={paragraph} />
        </p>
      ))}
    </>
  );
}

export function topicText({ topic, level }: ExerciseSummary): string {
  return `${topic} · ${['easy', 'medium'][level - 1] ?? 'hard'}`;
}
