import { readableYaml } from '@kubelab/api/readable-yaml';

/** A service of a compose file or a stack. */
export interface ComposeService {
  readonly name: string;
  /** Lines above it, without `#`. */
  readonly comment?: readonly string[];
  /** A string `*NAME` refers to the anchor NAME, also as the value of the key `<<`. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Lists and maps up to this length are written on one line. */
const shortMax = 90;

/** Returns the text below `services:`, with an empty line after each service. */
export function servicesText(services: readonly ComposeService[]): string {
  return services
    .map(({ name, comment = [], fields }) => {
      const lines = [...comment.map((line) => `# ${line}`), ...yamlText({ [name]: fields }).split('\n')];
      return lines.map((line) => (line === '' ? '\n' : `  ${line}\n`)).join('');
    })
    .join('');
}

/** Formats YAML with merge keys (`<<`) and aliases (`*name`) unquoted, so that they take effect. */
function yamlText(value: unknown): string {
  return readableYaml(value, { isOneLine: (_key, collection) => isShort(collection) })
    .replaceAll(/^( *)"<<":/gm, '$1<<:')
    .replaceAll(/"(\*[\w-]+)"/g, '$1');
}

function isShort(value: unknown): boolean {
  const text = JSON.stringify(value);
  return text.length <= shortMax && !text.includes('"<<"');
}
