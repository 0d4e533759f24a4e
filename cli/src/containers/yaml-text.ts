import { Document, isCollection, isScalar, visit } from 'yaml';

/** A service of a compose file or a stack. */
export interface Service {
  readonly name: string;
  /** Lines above it, without `#`. */
  readonly comment?: readonly string[];
  /** A string `*NAME` refers to the anchor NAME, also as the value of the key `<<`. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Lists and maps up to this length are written on one line. */
const shortMax = 90;
const lineWidth = 130;

/** Returns the text below `services:`, with an empty line after each service. */
export function servicesText(services: readonly Service[]): string {
  return services
    .map(({ name, comment = [], fields }) => {
      const lines = [...comment.map((line) => `# ${line}`), ...yamlText({ [name]: fields }).split('\n')];
      return lines.map((line) => (line === '' ? '\n' : `  ${line}\n`)).join('');
    })
    .join('');
}

/** docker-compose 1.29 reads YAML 1.1, in which `no` is a boolean and `22:22` a number. */
function yamlText(value: unknown): string {
  const document = new Document(value, { version: '1.1', aliasDuplicateObjects: false });
  visit(document, (_key, node) => {
    if (isCollection(node) && node !== document.contents) node.flow = isShort(node.toJSON());
    // Quotes long strings, such as lists of addresses, so that they can be folded across lines.
    if (isScalar(node) && typeof node.value === 'string' && node.value.length > lineWidth)
      node.type = 'QUOTE_DOUBLE';
  });
  return document
    .toString({ lineWidth, directives: false, flowCollectionPadding: false })
    .replaceAll(/^( *)"<<":/gm, '$1<<:')
    .replaceAll(/"(\*[\w-]+)"/g, '$1');
}

function isShort(value: unknown): boolean {
  const text = JSON.stringify(value);
  return text.length <= shortMax && !text.includes('"<<"');
}
