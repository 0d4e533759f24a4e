/** Formats the body of a message in the style of YAML. No line contains a line break. */
export function formatBodyLines(body: unknown): string[] {
  if (!isNonEmptyCollection(body)) return [formatScalar(body)];
  if (Array.isArray(body))
    return body.flatMap((item) =>
      formatBodyLines(item).map((line, index) => `${index === 0 ? '-' : ' '} ${line}`),
    );
  return Object.entries(body).flatMap(([name, value]) => {
    if (!isNonEmptyCollection(value)) return `${formatScalar(name)}: ${formatScalar(value)}`;
    const indent = Array.isArray(value) ? '' : '  ';
    return [`${formatScalar(name)}:`, ...formatBodyLines(value).map((line) => indent + line)];
  });
}

function isNonEmptyCollection(value: unknown): value is object {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0;
}

function formatScalar(value: unknown): string {
  return typeof value === 'string' && /^\P{C}+$/u.test(value) ? value : JSON.stringify(value ?? null);
}
