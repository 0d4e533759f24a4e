// Tests how the apiserver rewrites links in HTML that it serves through a `/proxy/` subresource.

import t from 'tap';
import { HtmlLinkRewriter, rewriteProxiedLink } from '../../src/streaming/proxied-links.js';

const prefix = '/api/v1/namespaces/default/pods/web/proxy';
const linkContext = { prefix, targetHost: '10.1.0.7:80', clientHost: '127.0.0.1:6443' };

t.test('absolute links to the proxied server get the proxy prefix', async (t) => {
  for (const [link, expected] of [
    ['/', `${prefix}/`],
    ['/a/b?c=/d#e', `${prefix}/a/b?c=/d#e`],
    ['a/b', 'a/b'],
    ['../a', '../a'],
    ['#top', '#top'],
    ['', ''],
    ['mailto:a@example.com', 'mailto:a@example.com'],
    ['https://example.com/a', 'https://example.com/a'],
    ['//example.com/a', '//example.com/a'],
    ['http://10.1.0.7:80/a', `${prefix}/a`],
    ['//10.1.0.7:80/a', `${prefix}/a`],
    ['https://127.0.0.1:6443/a', `https://127.0.0.1:6443${prefix}/a`],
    [`https://127.0.0.1:6443${prefix}/a`, `https://127.0.0.1:6443${prefix}/a`],
    [`${prefix}/a`, `${prefix}/a`],
  ] as const)
    t.equal(rewriteProxiedLink(link, linkContext), expected, link);
});

t.test('the prefix cannot close the attribute that contains a link', async (t) => {
  const contextWithQuotes = {
    ...linkContext,
    prefix: "/api/v1/namespaces/default/pods/web:'onclick='x/proxy",
  };
  const rewriter = new HtmlLinkRewriter((link) => rewriteProxiedLink(link, contextWithQuotes));
  const expected = "<a href='/api/v1/namespaces/default/pods/web:%27onclick=%27x/proxy/next'>";
  t.equal(rewriter.push("<a href='/next'>"), expected);
});

t.test('only link attributes are rewritten, regardless of chunk boundaries', async (t) => {
  const html = `<!DOCTYPE html><HTML manifest=/m><title><a href="/no"></title>
<!-- <a href="/no"> --><script src='/s.js'>if (a < b) x = '<a href="/no">';</script>
1 < 2 <a title="a > b" HREF = "/yes?a=1&amp;b=2">/no</a><a data-href="/no" href=/bare>é</a>
<img src="//example.com/x.png" usemap="/map"><form action="/form"><input value="/no"></form><a href="/cut`;
  const expected = html
    .replace('manifest=/m', 'manifest=P/m')
    .replace("'/s.js'", "'P/s.js'")
    .replace('"/yes', '"P/yes')
    .replace('=/bare', '=P/bare')
    .replace('"/map"', '"P/map"')
    .replace('"/form"', '"P/form"');
  const rewrite = (link: string) => rewriteProxiedLink(link, { ...linkContext, prefix: 'P' });
  for (const chunkSize of [1, 2, 3, 7, 50, html.length]) {
    const rewriter = new HtmlLinkRewriter(rewrite);
    let text = '';
    for (let offset = 0; offset < html.length; offset += chunkSize)
      text += rewriter.push(html.slice(offset, offset + chunkSize));
    t.equal(text + rewriter.end(), expected, `pieces of ${chunkSize}`);
  }
});

t.test('rewriting a page takes time in proportion to its length', async (t) => {
  for (const fragment of ['<a', '<a "', '<title></title>', '<!---->', '<a href=/b>']) {
    const rewriter = new HtmlLinkRewriter((link) => link);
    const chunk = fragment.repeat(64_000 / fragment.length);
    const cpuUsageBefore = process.cpuUsage();
    for (let count = 0; count < 8; count += 1) rewriter.push(chunk);
    const { user, system } = process.cpuUsage(cpuUsageBefore);
    t.ok(user + system < 1_500_000, `${fragment}: ${user + system} µs`);
  }
});

t.test('an unterminated HTML tag is passed on as text', async (t) => {
  const rewriter = new HtmlLinkRewriter(() => 'never');
  const text = `<a ${'x'.repeat(100_000)}`;
  t.equal(rewriter.push(text) + rewriter.end(), text);
});
