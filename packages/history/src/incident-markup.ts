/**
 * An HTML tree for incident reports. `htmlOf` serializes it for a standalone file, and the dashboard renders
 * it as DOM elements. Strings are always treated as text, so user-provided names and messages cannot inject
 * HTML.
 */
export type Markup = string | MarkupElement;

export interface MarkupElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
  readonly children: readonly Markup[];
}

/** Children that are undefined are left out. */
export function element(
  tag: string,
  attributes: MarkupElement['attributes'],
  ...children: readonly (Markup | undefined)[]
): MarkupElement {
  return { tag, attributes, children: children.filter((child) => child !== undefined) };
}

/** Builds a `class` attribute from a base class and each conditional class whose value is true. */
export function classNames(baseClass: string, conditionalClasses: Readonly<Record<string, boolean>>): string {
  return [baseClass, ...Object.keys(conditionalClasses).filter((name) => conditionalClasses[name])].join(' ');
}

export function htmlOf(markup: Markup): string {
  if (typeof markup === 'string')
    return markup.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
  const attributes = Object.entries(markup.attributes).map(([name, value]) =>
    value === undefined ? '' : ` ${name}="${htmlOf(String(value))}"`,
  );
  return `<${markup.tag}${attributes.join('')}>${markup.children.map(htmlOf).join('')}</${markup.tag}>`;
}
