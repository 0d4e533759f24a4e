import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import {
  COLLECTION_STYLE,
  DEFAULT_SCALAR_STYLE_RULES,
  DUMP_SCHEMA,
  dump,
  intCoreTag,
  type Node,
  SCALAR_STYLE,
  type ScalarLayout,
  strTag,
} from 'js-yaml';
import { numberPattern } from './yaml-parser.js';

export interface YamlLayout {
  /** Kubernetes writes a list at the indentation of its key. The default is to indent it further. */
  readonly indentsLists?: boolean;
  /**
   * Whether to write a list or map in flow style (`[a, b]`), given its key (empty in a list) and its value.
   */
  isOneLine?(key: string, value: object): boolean;
}

/**
 * Writes a JSON value as human-readable YAML: keys keep their order, and a string is quoted only if YAML 1.1
 * or 1.2 requires quotes. `yamlText` is faster, but sorts and quotes more.
 */
export function readableYaml(value: unknown, { indentsLists = true, isOneLine }: YamlLayout = {}): string {
  return dump(value, {
    schema,
    scalarStyleRules: [quoteNumericStrings, avoidEscapes, ...Object.values(DEFAULT_SCALAR_STYLE_RULES)],
    noRefs: true,
    lineWidth: -1,
    quoteStyle: 'double',
    seqNoIndent: !indentsLists,
    transform: ([document]) => {
      if (document?.contents && isOneLine) applyFlowStyle(document.contents, value, isOneLine);
    },
  });
}

/** Integers beyond 2^53 are bigints (exact-json.ts). */
const schema = DUMP_SCHEMA.withTags(
  DUMP_SCHEMA.tags
    .filter(({ tagName }) => tagName === intCoreTag.tagName)
    .map((tag) => ({
      ...tag,
      identify: (value: unknown) => typeof value === 'bigint' || tag.identify(value),
    })),
);

/**
 * Quotes strings that Kubernetes would parse as numbers although standard YAML would not, such as `09_2026`.
 */
function quoteNumericStrings(layout: ScalarLayout): void {
  const { tag, value } = layout.node;
  if (tag === strTag.tagName && numberPattern.test(value)) layout.style = SCALAR_STYLE.DOUBLE_QUOTED;
}

/**
 * Like kubectl, uses single quotes for strings that contain double quotes, such as JSON, and a block scalar
 * for multi-line strings, even with tabs.
 */
function avoidEscapes(layout: ScalarLayout): void {
  const { value } = layout.node;
  // Only double quotes can escape control characters and invisible ones.
  if (/[^\P{Cc}\t\n]|[\u2028\u2029\ufeff]/u.test(value)) return;
  const allowsStyle = (style: number) => (layout.allowedStylesMask & (1 << style)) !== 0;
  if (value.includes('\n')) {
    if (!layout.isKey && value.trim() !== '') layout.style = SCALAR_STYLE.LITERAL_BLOCK;
  } else if (value.includes('"') && !value.includes("'") && !allowsStyle(SCALAR_STYLE.PLAIN))
    layout.style = SCALAR_STYLE.SINGLE_QUOTED;
}

function applyFlowStyle(node: Node, value: unknown, isOneLine: Required<YamlLayout>['isOneLine']): void {
  if (node.kind !== 'mapping' && node.kind !== 'sequence') return;
  for (const [index, item] of node.items.entries()) {
    const key = 'key' in item && item.key.kind === 'scalar' ? item.key.value : '';
    const child = 'key' in item ? item.value : item;
    if (child.kind !== 'mapping' && child.kind !== 'sequence') continue;
    const childValue = propertiesOf(valueAt(value, 'key' in item ? key : index));
    if (isOneLine(key, childValue)) child.style = COLLECTION_STYLE.FLOW;
    else applyFlowStyle(child, childValue, isOneLine);
  }
}
