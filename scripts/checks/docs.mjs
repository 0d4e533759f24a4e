// Finds broken links, anchors, file paths and code names in the docs, and broken references to the docs in
// other files.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { listTextFiles } from './text-files.mjs';

const manualIndex = 'docs/README.md';
/** The pages that the manual's index must list. The course and the design decisions have separate indexes. */
const indexedPagePattern = /^docs\/(?!README|course\/|design\/decisions\/).*\.md$/;
const linkPattern = /(?:\]\(|\bsrc(?:set)?=")(?!https?:)([^)#"\s]*)#?([^)"\s]*)[)"]/g;
/** A page's path in a message, a comment or plain text. URLs and Markdown links do not match. */
const pagePathPattern =
  /(?<![\w./-]|\]\()(?:\.\.\/)*(docs\/[\w/-]+\.md|(?:\.ci|cli|examples|failover|packages|scripts|services|sim|testing)\/[\w/-]*README\.md)#?((?<=#)[\w-]+)?/g;

/** Yields `[path, line, message]`. */
export function* findDocViolations(root) {
  const files = listTextFiles(root);
  for (const path of files) {
    const text = readFileSync(join(root, path), 'utf8');
    const problems = [
      ...findBrokenReferences(root, path, text),
      ...findUnknownNames({ root, files }, path, text),
    ];
    for (const [index, problem] of problems) yield [path, text.slice(0, index).split('\n').length, problem];
  }
  const indexedPages = linksOf(manualIndex, readFileSync(join(root, manualIndex), 'utf8')).map(
    ({ target }) => target,
  );
  for (const path of files)
    if (indexedPagePattern.test(path) && !indexedPages.includes(path))
      yield [path, 1, `is not listed in ${manualIndex}`];
}

function linksOf(page, text) {
  return [...text.matchAll(linkPattern)].map(({ 1: target, 2: anchor, index }) => ({
    target: target === '' ? page : join(dirname(page), target),
    anchor,
    index,
  }));
}

function* findBrokenReferences(root, path, text) {
  const links = path.endsWith('.md') ? linksOf(path, text) : [];
  const mentions = [...text.matchAll(pagePathPattern)].map(({ 1: target, 2: anchor, index }) => ({
    target,
    anchor,
    index,
  }));
  for (const { target, anchor, index } of [...links, ...mentions]) {
    if (!existsSync(join(root, target))) yield [index, `refers to ${target}, which does not exist`];
    else if (anchor && !anchorsOf(join(root, target)).includes(anchor))
      yield [index, `refers to #${anchor}, but ${target} has no such heading`];
  }
}

/**
 * Finds source files and identifiers that a Markdown page mentions but that do not exist. The changelog is
 * exempt, because it describes earlier versions.
 */
function* findUnknownNames({ root, files }, page, text) {
  if (!page.endsWith('.md') || page === 'CHANGELOG.md') return;
  const filesEndingWith = (path) => files.filter((file) => `/${file}`.endsWith(`/${path}`));
  for (const { 1: path, index } of text.matchAll(/`(?:\.\.\/)*([\w-]+\/[\w./-]+\.tsx?)`/g))
    if (filesEndingWith(path).length === 0) yield [index, `names ${path}, which does not exist`];
  for (const { member, path, index } of findMentionedMembers(text)) {
    const candidates = filesEndingWith(path).map((file) => join(root, file));
    if (candidates.length > 0 && !candidates.some((file) => isDefined(member.split('.').at(-1), file)))
      yield [index, `names ${member}, which ${path} does not define`];
  }
}

/**
 * Finds identifiers that a page attributes to a source file. Prose says "NAME in FILE", and tables list the
 * names after the file.
 */
function findMentionedMembers(text) {
  const proseMentions = [...text.matchAll(/`([\w.#]+)`\s+in\s+`([\w./-]+\.tsx?)`/g)].map(
    ({ 1: member, 2: path, index }) => ({ member, path, index }),
  );
  const tableMentions = [...text.matchAll(/`([\w./-]+\.tsx?)` (`#?\w+`(?:, `#?\w+`)*)/g)].flatMap(
    ({ 1: path, 2: members, index }) =>
      [...members.matchAll(/#?\w+/g)].map(([member]) => ({ member, path, index })),
  );
  return [...proseMentions, ...tableMentions];
}

/** Whether the file defines the name. A file that only imports or calls it would lead readers astray. */
function isDefined(name, file) {
  const declarationPattern = `(function\\*?|class|const|let|interface|type|get) ${name}\\b`;
  const member = `^ +(static |readonly |async |\\*)*${name}(<.*>)?\\??([(:]| =)`;
  return new RegExp(`${declarationPattern}|${member}`, 'm').test(readFileSync(file, 'utf8'));
}

/** Returns the anchors of a page's headings. A comment in a code block is not a heading. */
function anchorsOf(path) {
  if (!path.endsWith('.md')) return [];
  const prose = readFileSync(path, 'utf8').replace(/^```.*?^```/gms, '');
  return [...prose.matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}
