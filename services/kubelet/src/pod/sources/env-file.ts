/** `NAME='value'`, or `NAME= ` for an empty value. A comment may follow after white space. */
const assignmentPattern = /^([^=\n]*[^=\s])=(?:'([^']*)'|(?=[ \t]))(?:[ \t]+(?:#[^\n]*)?)?(?:\n|$)/;

/**
 * Returns the first value of a key in a file for `fileKeyRef` (KEP-3721), or a line number if an invalid line
 * comes before the key. Values are in single quotes, have no escapes, and may span lines.
 */
export function findInEnvFile(
  fileContent: string,
  key: string,
): { readonly value?: string; readonly invalidLine?: number } {
  const text = fileContent.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');
  for (let remainingText = text.trimStart(); remainingText !== ''; ) {
    const [matchedText, name, value = ''] =
      /^#[^\n]*/.exec(remainingText) ?? assignmentPattern.exec(remainingText) ?? [];
    if (matchedText === undefined)
      return { invalidLine: text.slice(0, -remainingText.length).split('\n').length };
    if (name === key) return { value };
    remainingText = remainingText.slice(matchedText.length).trimStart();
  }
  return {};
}
