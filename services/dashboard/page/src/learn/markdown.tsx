import { courseLink } from '@kubelab/chaos';
import type { Token, Tokens } from 'marked';
import { type ComponentChildren, createContext } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { link } from '../router.js';
import { courseTexts } from './chapters.js';
import { Command } from './command.js';
import { definitionAt, isToken, sectionAt } from './model/chapter.js';
import { commandRunner } from './open-guide.js';

/** The name of the chapter to which links without a file refer. */
export const CurrentChapter = createContext('');

/** Shows Markdown as elements. HTML and everything unknown stay text, and no link leaves the page. */
export function Markdown({ tokens }: { readonly tokens: readonly Token[] }) {
  return <>{tokens.map(elementOf)}</>;
}

function elementOf(token: Token): ComponentChildren {
  if (isToken(token, 'code')) return <CodeBlock code={token} />;
  if (isToken(token, 'table')) return <Table table={token} />;
  if (isToken(token, 'link')) return <Link href={token.href}>{token.tokens.map(elementOf)}</Link>;
  if (isToken(token, 'codespan')) return <code>{token.text}</code>;
  if (isToken(token, 'escape')) return token.text;
  if (isToken(token, 'list')) {
    const items = token.items.map(elementOf);
    return token.ordered ? <ol start={Number(token.start)}>{items}</ol> : <ul>{items}</ul>;
  }
  const children = 'tokens' in token ? token.tokens?.map(elementOf) : undefined;
  const Tag = tags.get(token.type);
  return Tag === undefined ? (children ?? token.raw) : <Tag>{children}</Tag>;
}

const tags = new Map<string, 'p' | 'h3' | 'li' | 'strong' | 'em' | 'blockquote' | 'br'>([
  ['paragraph', 'p'],
  ['heading', 'h3'],
  ['list_item', 'li'],
  ['strong', 'strong'],
  ['em', 'em'],
  ['blockquote', 'blockquote'],
  ['br', 'br'],
]);

/**
 * Each line of an `sh` block is a command that works everywhere. Those of `bash` need an installed kubelab.
 */
function CodeBlock({ code: { lang, text } }: { readonly code: Tokens.Code }) {
  if (lang !== 'sh' && lang !== 'bash') return <pre>{text}</pre>;
  const lines = text.split(/(?<!\\)\n/).filter((line) => line.trim() !== '');
  return (
    <div>
      {lines.map((line, at) => (
        <Command key={at} text={line} copyOnly={lang === 'bash'} />
      ))}
      {lang === 'bash' && commandRunner.value !== undefined ? (
        <p class="prose-note">This needs kubelab on your machine.</p>
      ) : null}
    </div>
  );
}

function Table({ table: { header, rows } }: { readonly table: Tokens.Table }) {
  return (
    <div class="prose-table">
      <table class="table">
        <thead>
          <tr>
            {header.map(({ tokens }, at) => (
              <th key={at} scope="col">
                {tokens.map(elementOf)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, row) => (
            <tr key={row}>
              {cells.map(({ tokens }, at) => (
                <td key={at}>{tokens.map(elementOf)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Link({ href, children }: { readonly href: string; readonly children: ComponentChildren }) {
  const current = useContext(CurrentChapter);
  const target = courseLink(href);
  if (target.to === 'file')
    return (
      <>
        {children} <span class="muted">({target.path})</span>
      </>
    );
  if (target.to !== 'chapter') return <a href={link(`/${target.to}s`, target.name)}>{children}</a>;
  const chapter = courseTexts.get(target.name || current);
  if (chapter === undefined) return <>{children}</>;
  const definition = chapter.name === 'glossary' ? definitionAt(chapter, target.heading) : undefined;
  if (definition !== undefined) return <Term definition={definition}>{children}</Term>;
  return (
    <a href={link('/course', chapter.name, String(sectionAt(chapter, target.heading) + 1))}>{children}</a>
  );
}

/** A word of the glossary. A click shows its definition, so that the reader keeps the place. */
function Term({
  definition,
  children,
}: {
  readonly definition: string;
  readonly children: ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        class="term"
        title={definition}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        {children}
      </button>
      {isOpen ? <span class="term-definition"> ({definition})</span> : null}
    </>
  );
}
