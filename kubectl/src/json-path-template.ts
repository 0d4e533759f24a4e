import { goJson, type JsonPath, JsonPathError, jsonPathText, parseJsonPathTemplate } from '@kubelab/api';
import { KubectlError } from './contract.js';

/** Adds the braces and the first dot, which are optional in columns, `--sort-by` and `--for`. */
export function normalizeJsonPath(text: string): string {
  const [, bracedPath, barePath] = /^\{\.?([^{}]+)\}$|^\.?([^{}]+)$/.exec(text) ?? [];
  if (text === '' || (bracedPath ?? barePath) !== undefined) return text && `{.${bracedPath ?? barePath}}`;
  throw new KubectlError(
    "unexpected path string, expected a 'name1.name2' or '.name1.name2' or '{name1.name2}' or '{.name1.name2}'",
  );
}

/** Parses one JSONPath and returns a function that evaluates it. Both steps can throw JsonPathError. */
export function compileFieldPath(text: string): JsonPath {
  const evaluate = parseJsonPathTemplate(normalizeJsonPath(text));
  return (value) => evaluate(value).flat();
}

/** Parses a template of `-o jsonpath`. */
export function compileJsonPathTemplate(text: string, asJson: boolean): (value: unknown) => string {
  const evaluate = withErrorPrefix(`error parsing jsonpath ${text},`, () => parseJsonPathTemplate(text));
  return (value) =>
    withErrorPrefix(`error executing jsonpath ${JSON.stringify(text)}: Error executing template:`, () =>
      evaluate(value),
    )
      .map((values) => (asJson ? `${goJson(values, '    ')}\n` : values.map(jsonPathText).join(' ')))
      .join('');
}

function withErrorPrefix<T>(prefix: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof JsonPathError ? new KubectlError(`${prefix} ${error.message}`) : error;
  }
}
