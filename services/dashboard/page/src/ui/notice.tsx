import type { ComponentChildren } from 'preact';

/** A message box for errors, warnings and empty states. */
export function Notice(props: {
  readonly tone?: 'plain' | 'good' | 'warn' | 'bad';
  readonly title: string;
  readonly children?: ComponentChildren;
}) {
  return (
    <div class={`notice notice-${props.tone ?? 'plain'}`} role={props.tone === 'bad' ? 'alert' : undefined}>
      <strong>{props.title}</strong>
      {props.children === undefined ? null : <div class="notice-body">{props.children}</div>}
    </div>
  );
}
