import { getField } from '@kubelab/api';

/**
 * The context for rewriting links in the HTML pages and redirects of a server behind `/proxy/`
 * (apimachinery's util/proxy/transport.go). A link such as `/style.css` would point at the apiserver itself,
 * so the proxy prefix is added to the link. Relative links work unchanged.
 */
export interface LinkContext {
  /**
   * The part of the client's URL before the proxied server's path, such as
   * `/api/v1/namespaces/default/pods/web/proxy`.
   */
  readonly prefix: string;
  /** `HOST:PORT` of the proxied server. */
  readonly targetHost: string;
  /** The Host header of the client's request. */
  readonly clientHost: string;
}

/** Returns the link as the client can use it. Links to other hosts stay unchanged. */
export function rewriteProxiedLink(link: string, { prefix, targetHost, clientHost }: LinkContext): string {
  const origin = /^\s*(?:[a-z][a-z0-9+.-]*:)?\/\/([^/?#]*)/i.exec(link);
  const host = origin?.[1] ?? '';
  const path = link.slice(origin?.[0].length ?? 0);
  if (!path.startsWith('/') || (host !== '' && host !== targetHost && host !== clientHost)) return link;
  const keptOrigin = host !== '' && host === clientHost ? (origin?.[0] ?? '') : '';
  if (path === prefix || path.startsWith(`${prefix}/`)) return keptOrigin + path;
  // Escape single quotes: the client chose the prefix, and a quote could end the link's HTML attribute.
  return keptOrigin + prefix.replaceAll("'", '%27') + path;
}

/** Attributes that contain a link, by element (HTML 4.01 and 5). */
const linkAttributes: Readonly<Record<string, string>> = {
  a: 'href',
  applet: 'codebase',
  area: 'href',
  audio: 'src',
  base: 'href',
  blockquote: 'cite',
  body: 'background',
  button: 'formaction',
  command: 'icon',
  del: 'cite',
  embed: 'src',
  form: 'action',
  frame: 'longdesc src',
  head: 'profile',
  html: 'manifest',
  iframe: 'longdesc src',
  img: 'longdesc src usemap',
  input: 'src usemap formaction',
  ins: 'cite',
  link: 'href',
  object: 'classid codebase data usemap',
  q: 'cite',
  script: 'src',
  source: 'src',
  video: 'poster src',
};
/** Elements whose content is text, although it may look like tags. */
const textElements = ['script', 'style', 'textarea', 'title', 'xmp', 'noembed', 'noframes'];
/** A `<` without its `>` within this length is treated as text. */
const tagLengthMax = 64 * 1024;

/** Rewrites the links of a page that arrives in pieces. Everything else stays as it is. */
export class HtmlLinkRewriter {
  readonly #rewrite: (link: string) => string;
  #unparsedText = '';
  /** The text that ends the current comment or text element, in lower case. */
  #terminator = '';

  constructor(rewrite: (link: string) => string) {
    this.#rewrite = rewrite;
  }

  /** Returns the part of the page that is complete. */
  push(text: string): string {
    const page = this.#unparsedText + text;
    const lowerCasePage = page.toLowerCase();
    const output: string[] = [];
    let offset = 0;
    for (
      let token = this.#nextToken(page, lowerCasePage, offset);
      token !== undefined;
      token = this.#nextToken(page, lowerCasePage, offset)
    ) {
      output.push(token.text);
      offset = token.end;
    }
    this.#unparsedText = page.slice(offset);
    return output.join('');
  }

  /** Returns the last part, which is an unfinished tag or comment. */
  end(): string {
    return this.#unparsedText;
  }

  /** Returns undefined if more of the page is needed. */
  #nextToken(
    page: string,
    lowerCasePage: string,
    offset: number,
  ): { readonly text: string; readonly end: number } | undefined {
    if (offset >= page.length) return undefined;
    const textUpTo = (end: number) => ({ text: page.slice(offset, end), end });
    if (this.#terminator !== '') {
      const end = lowerCasePage.indexOf(this.#terminator, offset);
      const safeEnd = Math.max(offset, page.length - this.#terminator.length + 1);
      if (end < 0) return safeEnd > offset ? textUpTo(safeEnd) : undefined;
      this.#terminator = '';
      return textUpTo(end + 1);
    }
    const tagStart = page.indexOf('<', offset);
    if (tagStart !== offset) return textUpTo(tagStart < 0 ? page.length : tagStart);
    if (page.startsWith('<!--', offset)) {
      this.#terminator = '-->';
      return textUpTo(offset + 4);
    }
    if (/^<[^a-z/!?]/i.test(page.slice(offset, offset + 2))) return textUpTo(offset + 1);
    const end = endOfTag(page, offset);
    // An overlong tag becomes text as a whole. Looking for a tag again at each `<` in it would take quadratic
    // time.
    if (end === undefined) return page.length - offset > tagLengthMax ? textUpTo(page.length) : undefined;
    const tag = page.slice(offset, end);
    const name = /^<([a-z][^\s/>]*)/i.exec(tag)?.[1]?.toLowerCase() ?? '';
    if (textElements.includes(name)) this.#terminator = `</${name}`;
    return { text: this.#rewriteTag(tag, getField(linkAttributes, name)), end };
  }

  #rewriteTag(tag: string, attributeList: string | undefined): string {
    if (attributeList === undefined) return tag;
    const attributeNames = attributeList.split(' ');
    return tag.replace(
      /([\s/"'])([^\s"'<>/=]+)(\s*=\s*)("[^"]*"|'[^']*'|[^\s"'>]+)/g,
      (whole, before: string, name: string, equals: string, value: string) => {
        if (!attributeNames.includes(name.toLowerCase())) return whole;
        const quote = /^["']/.test(value) ? value.charAt(0) : '';
        const link = quote === '' ? value : value.slice(1, -1);
        return `${before}${name}${equals}${quote}${this.#rewrite(link)}${quote}`;
      },
    );
  }
}

/** Returns the index after the tag's `>`, which may also occur in quoted values. */
function endOfTag(page: string, start: number): number | undefined {
  let quote = '';
  let lastNonSpace = '';
  for (let offset = start + 1; offset < page.length; offset += 1) {
    const character = page.charAt(offset);
    if (quote !== '') {
      if (character === quote) quote = '';
    } else if (character === '>') return offset + 1;
    else if (lastNonSpace === '=' && (character === '"' || character === "'")) quote = character;
    if (character.trim() !== '') lastNonSpace = character;
  }
  return undefined;
}
