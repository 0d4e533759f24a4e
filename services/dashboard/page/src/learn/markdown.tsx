import { parseCourseLink } from '@kubelab/chaos';
import type { Token, Tokens } from 'marked';
import { type ComponentChildren, createContext } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { scene } from '../live/topology/scene.js';
import { link } from '../router.js';
import { browserCluster } from '../tab/browser-cluster.js';
import { Command } from './command.js';
import { highlightHandlers, PartName, TextWithPartNames } from './illustration.js';
import {
  type Chapter,
  findDefinition,
  findSectionIndex,
  isToken,
  parseDirectives,
  plainText,
} from './model/chapter.js';
import { findDiagramPart } from './model/part-names.js';
import { guideTools } from './steps.js';

/** Provides the function that looks up a linked chapter by name. An empty name means the current chapter. */
export const ChapterLookupContext = createContext((_name: string): Chapter | undefined => undefined);

/**
 * Renders course Markdown. HTML and unknown tokens are shown as plain text, and links never lead outside the
 * dashboard.
 */
export function Markdown({ tokens }: { readonly tokens: readonly Token[] }) {
  return <>{tokens.map(renderToken)}</>;
}

function renderToken(token: Token): ComponentChildren {
  if (isToken(token, 'code')) return <CodeBlock code={token} />;
  if (isToken(token, 'table')) return <Table table={token} />;
  if (isToken(token, 'link')) return <Link href={token.href}>{plainText(token.tokens)}</Link>;
  // A name in the text can highlight its box in the topology diagram. `scene` lists the parts that the
  // diagram shows.
  if (isToken(token, 'codespan'))
    return (
      <PartName part={findDiagramPart(token.text, scene.value)}>
        <code>{token.text}</code>
      </PartName>
    );
  if (isToken(token, 'text') && token.tokens === undefined) return <TextWithPartNames text={token.raw} />;
  const directives = parseDirectives(token);
  if (directives.size > 0)
    return directives.get('button')?.map((name) => <ToolButton key={name} name={name} />);
  if (isToken(token, 'escape')) return token.text;
  if (isToken(token, 'list')) {
    const items = token.items.map(renderToken);
    return token.ordered ? <ol start={Number(token.start)}>{items}</ol> : <ul>{items}</ul>;
  }
  const children = 'tokens' in token ? token.tokens?.map(renderToken) : undefined;
  const Tag = tagsByTokenType.get(token.type);
  return Tag === undefined ? (children ?? token.raw) : <Tag>{children}</Tag>;
}

const tagsByTokenType = new Map<string, 'p' | 'h3' | 'li' | 'strong' | 'em' | 'blockquote' | 'br'>([
  ['paragraph', 'p'],
  ['heading', 'h3'],
  ['list_item', 'li'],
  ['strong', 'strong'],
  ['em', 'em'],
  ['blockquote', 'blockquote'],
  ['br', 'br'],
]);

/**
 * Each line of an `sh` block is a command that works everywhere. Commands in a `bash` block need an installed
 * kubelab.
 */
function CodeBlock({ code: { lang, text } }: { readonly code: Tokens.Code }) {
  if (lang !== 'sh' && lang !== 'bash') return <pre>{text}</pre>;
  const lines = text.split(/(?<!\\)\n/).filter((line) => line.trim() !== '');
  return (
    <div>
      {lines.map((line, index) => (
        <Command key={index} text={line} copyOnly={lang === 'bash'} />
      ))}
      {lang === 'bash' && browserCluster.value !== undefined ? (
        <p class="prose-note">These commands need kubelab installed on your machine.</p>
      ) : null}
    </div>
  );
}

/** Renders a `<!-- button: NAME -->` directive as a button that controls the in-browser cluster. */
function ToolButton({ name }: { readonly name: string }) {
  if (browserCluster.value === undefined)
    return <p class="prose-note">This works only with a cluster in a browser tab.</p>;
  const button = guideTools.value?.buttons.get(name);
  return button === undefined ? null : (
    <button type="button" class="button button-primary" onClick={button.press}>
      {button.label}
    </button>
  );
}

function Table({ table: { header, rows } }: { readonly table: Tokens.Table }) {
  return (
    <div class="prose-table">
      <table class="table">
        <thead>
          <tr>
            {header.map(({ tokens }, index) => (
              <th key={index} scope="col">
                {tokens.map(renderToken)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, rowIndex) => (
            <tr key={rowIndex}>
              {cells.map(({ tokens }, index) => (
                <td key={index}>{tokens.map(renderToken)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Link({ href, children }: { readonly href: string; readonly children: string }) {
  const findChapter = useContext(ChapterLookupContext);
  const target = parseCourseLink(href);
  if (target.to === 'file')
    return (
      <>
        {children} <span class="muted">({target.path})</span>
      </>
    );
  if (target.to !== 'chapter') return <a href={link(`/${target.to}s`, target.name)}>{children}</a>;
  if (target.name === 'first-steps' && browserCluster.value !== undefined)
    return <a href="#/start">{children}</a>;
  const chapter = findChapter(target.name);
  if (chapter === undefined) return <>{children}</>;
  const definition = chapter.name === 'glossary' ? findDefinition(chapter, target.heading) : undefined;
  if (definition !== undefined) return <GlossaryTerm definition={definition}>{children}</GlossaryTerm>;
  return (
    <a href={link('/course', chapter.name, String(findSectionIndex(chapter, target.heading) + 1))}>
      {children}
    </a>
  );
}

/** A glossary term. A click shows the definition inline, without navigating away. */
function GlossaryTerm({ definition, children }: { readonly definition: string; readonly children: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        class="term"
        {...highlightHandlers(findDiagramPart(children, scene.value))}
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
