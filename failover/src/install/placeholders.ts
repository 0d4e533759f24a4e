const variablePattern = /\$\{[^}]+\}|\$\(\w+\)|\$[A-Za-z_]\w*/;
const templatePattern = /\{\{.*?\}\}|<[\w-]+>|__[A-Z_]+__|%[A-Z_]+%/;

/** Returns a sentence to append to the error about an invalid value, or '' if it has no placeholder. */
export function placeholderAdvice(value: string): string {
  const [placeholder] = variablePattern.exec(value) ?? templatePattern.exec(value) ?? [];
  if (placeholder === undefined) return '';
  const command = /^\$[^(]/.test(placeholder) ? 'envsubst <FILE' : 'YOUR-COMMAND';
  return `. Substitute the placeholder ${placeholder} first: ${command} | kubelab test --app -`;
}
