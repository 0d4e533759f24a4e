import { additionalPropertiesOf, propertyOf, type Schema } from './model.js';

/**
 * Parses a path of field names without lists: `.spec.replicas`, `.metadata.labels['a.b']`. Returns undefined
 * if it is invalid. A CRD's scale subresource uses such paths.
 */
export function parseFieldPath(text: string): string[] | undefined {
  const fieldNames: string[] = [];
  const stepPattern = /\.([A-Za-z_$][\w$-]*)|\['((?:[^'\\]|\\.)*)'\]/y;
  while (stepPattern.lastIndex < text.length) {
    const match = stepPattern.exec(text);
    if (match === null) return undefined;
    fieldNames.push(match[1] ?? (match[2] ?? '').replace(/\\(.)/g, '$1'));
  }
  return fieldNames.length === 0 ? undefined : fieldNames;
}

/**
 * Finds the schema of a field, and its path as errors show it: `.a.b['c']` may become `a[b].c`. If the path
 * is invalid, `fault` holds the error message.
 */
export function resolveFieldPath(
  root: Schema,
  text: string,
  { allowsBrackets } = { allowsBrackets: true },
): { readonly schema: Schema; readonly path: string } | { readonly fault: string } {
  let [schema, path] = [root, ''];
  const stepPattern = /\.([^.[\]]+)|\['((?:[^'\\]|\\.)*)'\]|[^.[\]]+|./gs;
  for (const [step, plainName, quotedName] of text.matchAll(stepPattern)) {
    if (step.startsWith('[') && !allowsBrackets) return { fault: 'array notation is not allowed' };
    const name = plainName ?? quotedName?.replace(/\\(.)/g, '$1');
    if (name === undefined)
      return { fault: step === '.' ? 'unexpected end of JSON path' : `expected [ or . but got: ${step}` };
    const property = propertyOf(schema, name);
    const fieldSchema =
      property ?? (schema.additionalProperties === true ? {} : additionalPropertiesOf(schema));
    if (fieldSchema === undefined) return { fault: 'does not refer to a valid field' };
    [schema, path] = [
      fieldSchema,
      property === undefined ? `${path}[${name}]` : `${path}${path && '.'}${name}`,
    ];
  }
  return { schema, path };
}
