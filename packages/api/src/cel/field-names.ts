/** Reserved names of CEL (cel-spec, langdef). */
const reservedWords = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export const isReserved = (name: string): boolean => reservedWords.has(name);

/**
 * Returns the name of a field in expressions, or undefined if no expression can refer to the field
 * (https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#field-path-for-validation-rules).
 */
export function escapeName(name: string): string | undefined {
  if (isReserved(name)) return `__${name}__`;
  const escapedName = name
    .replaceAll('__', '__underscores__')
    .replaceAll('.', '__dot__')
    .replaceAll('-', '__dash__')
    .replaceAll('/', '__slash__');
  return /^[A-Za-z_]\w*$/.test(escapedName) ? escapedName : undefined;
}
