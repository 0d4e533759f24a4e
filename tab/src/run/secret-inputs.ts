// Recognizes the inputs that put a Secret into a link. A value is never judged by its looks: what counts is
// that an input has written a Secret, or that its text declares one. The text is needed too, because a
// manifest may never be applied, and a command may be a dry run, fail early, or wait for a paused cluster.

import type { Input } from './inputs.js';
import { splitUrl } from './replies.js';

const secretsPathPattern = /^\/+api\/v1\/(namespaces\/[^/]+\/)?secrets(\/|$)/;
/** Matches YAML and JSON, also within the quotes of a command. */
const secretKindPattern = /kind[\\"']*\s*:[\s\\"']*Secret(List)?\b/;
/** The words that come before a changed object: kubectl's verbs, and the field of a scenario's patch. */
const changeWords = ['create', 'patch', 'object:'];
const secretsWordPattern = /^["']?secrets?(["']?$|\/)/i;

export function isSecretWrite({ method, path }: { readonly method: string; readonly path: string }): boolean {
  return ['POST', 'PUT', 'PATCH'].includes(method) && secretsPathPattern.test(path);
}

export function declaresSecret(input: Input): boolean {
  switch (input.type) {
    case 'command':
      return textDeclaresSecret(input.line);
    case 'edited':
    case 'typed':
    case 'file':
      return textDeclaresSecret(input.text ?? '');
    case 'request':
      return (
        isSecretWrite({ method: input.method, path: splitUrl(input.url).path }) ||
        textDeclaresSecret(input.body ?? '')
      );
    case 'call':
    case 'stream':
      return textDeclaresSecret(JSON.stringify(input.head));
    case 'cancel':
    case 'drop':
      return false;
  }
}

function textDeclaresSecret(text: string): boolean {
  const statements = text.replaceAll('\\\n', ' ').split(/[\n;|&]/);
  return secretKindPattern.test(text) || statements.some(changesSecret);
}

/** `kubectl -n shop create secret generic login`, or `kubectl patch secret/login` */
function changesSecret(statement: string): boolean {
  const words = statement.split(/\s+/);
  const changeIndex = words.findIndex((word) => changeWords.includes(word));
  return changeIndex >= 0 && words.slice(changeIndex).some((word) => secretsWordPattern.test(word));
}
