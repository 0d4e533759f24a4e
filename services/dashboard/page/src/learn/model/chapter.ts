import type { Illustration } from '@kubelab/chaos';
import { Lexer, type MarkedToken, type Token } from 'marked';

/** A Markdown file from docs/course, split into sections that the dashboard shows as pages. */
export interface Chapter {
  /** The name of its file, without `.md`. */
  readonly name: string;
  readonly title: string;
  /** The text before the first `##`, if there is any, and then one section for each `##`. */
  readonly sections: readonly Section[];
}

interface Section {
  readonly title: string;
  readonly blocks: readonly Token[];
  /** The parts that the topology diagram shows and highlights for this section. */
  readonly stage: Illustration;
}

/**
 * A safe type guard: unknown token types come only from extensions of marked, and the dashboard uses none.
 */
export function isToken<Type extends MarkedToken['type']>(
  token: Token,
  type: Type,
): token is Extract<MarkedToken, { type: Type }> {
  return token.type === type;
}

/** Reads a comment such as `<!-- show: pods nodes; view: /raft -->`. Other tokens have no directives. */
export function parseDirectives(token: Token): ReadonlyMap<string, readonly string[]> {
  const text = token.type === 'html' ? (/^<!--(.*)-->\s*$/s.exec(token.raw)?.[1] ?? '') : '';
  const pairs = [...text.matchAll(/(\w+):([^;]*)/g)];
  return new Map(pairs.map(([, name = '', words = '']) => [name, words.trim().split(/\s+/)]));
}

/**
 * Derives each section's diagram settings from its directives. `show` applies until a later section overrides
 * it. `add`, `highlight` and `view` apply to one section only.
 */
function withIllustrations(sections: readonly Omit<Section, 'stage'>[]): Section[] {
  let shownParts: readonly string[] = ['all'];
  return sections.map((section) => {
    const directives = new Map(section.blocks.flatMap((block) => [...parseDirectives(block)]));
    shownParts = directives.get('show') ?? shownParts;
    const [view] = directives.get('view') ?? [];
    const illustration = {
      highlight: directives.get('highlight') ?? [],
      ...(!shownParts.includes('all') && { show: [...shownParts, ...(directives.get('add') ?? [])] }),
      ...(view !== undefined && { view }),
    };
    return { ...section, stage: illustration };
  });
}

export function parseChapter(name: string, markdown: string): Chapter {
  const sections: { title: string; blocks: Token[] }[] = [];
  for (const token of Lexer.lex(markdown)) {
    if (isToken(token, 'heading') && token.depth <= 2)
      sections.push({ title: plainText(token.tokens), blocks: [] });
    else if (token.type !== 'space') sections.at(-1)?.blocks.push(token);
  }
  const title = (sections[0]?.title ?? name).replace(/^\d+\. /, '');
  return { name, title, sections: withIllustrations(sections.filter(({ blocks }) => blocks.length > 0)) };
}

export function plainText(tokens: readonly Token[]): string {
  const textOf = (token: Token) => {
    if ('tokens' in token && token.tokens !== undefined) return plainText(token.tokens);
    return isToken(token, 'codespan') ? token.text : token.raw;
  };
  return tokens.map(textOf).join('');
}

/** Returns the index of the section that has the heading with this anchor, or 0. */
export function findSectionIndex({ sections }: Chapter, anchor: string | undefined): number {
  const hasAnchor = ({ title, blocks }: Section) =>
    anchorOf(title) === anchor ||
    blocks.some((block) => isToken(block, 'heading') && anchorOf(block.text) === anchor);
  return Math.max(0, sections.findIndex(hasAnchor));
}

/** The anchor of a heading, as on GitHub. */
function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

/** Returns the paragraph that follows a heading of the glossary. */
export function findDefinition({ sections }: Chapter, anchor: string | undefined): string | undefined {
  const blocks = sections.flatMap((section) => section.blocks);
  const headingIndex = blocks.findIndex(
    (block) => isToken(block, 'heading') && anchorOf(block.text) === anchor,
  );
  return headingIndex < 0 ? undefined : plainText(blocks.slice(headingIndex + 1, headingIndex + 2));
}
