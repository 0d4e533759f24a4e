import { readableYaml } from '@kubelab/api/readable-yaml';

/** A service in a generated Docker Compose file or Swarm stack file. */
export interface ComposeService {
  readonly name: string;
  /** Comment lines to write above the service, without `#`. */
  readonly comment?: readonly string[];
  /**
   * The service's YAML fields. A string `*NAME` is written as a YAML alias, and the key `<<` as a merge key.
   */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Lists and maps up to this length are written on one line. */
const inlineLengthMax = 90;

/** Returns the text below `services:`, with an empty line after each service. */
export function formatServices(services: readonly ComposeService[]): string {
  return services
    .map(({ name, comment = [], fields }) => {
      const lines = [...comment.map((line) => `# ${line}`), ...yamlText({ [name]: fields }).split('\n')];
      return lines.map((line) => (line === '' ? '\n' : `  ${line}\n`)).join('');
    })
    .join('');
}

/** Formats YAML with merge keys (`<<`) and aliases (`*name`) unquoted, so that they take effect. */
function yamlText(value: unknown): string {
  return readableYaml(value, { isOneLine: (_key, collection) => fitsOnOneLine(collection) })
    .replaceAll(/^( *)"<<":/gm, '$1<<:')
    .replaceAll(/"(\*[\w-]+)"/g, '$1');
}

function fitsOnOneLine(value: unknown): boolean {
  const text = JSON.stringify(value);
  return text.length <= inlineLengthMax && !text.includes('"<<"');
}
