/** Globals of a Web Worker. */
declare const location: { readonly href: string };
declare class XMLHttpRequest {
  readonly status: number;
  readonly responseText: string;
  open(method: 'GET', url: string, isAsynchronous: false): void;
  send(): void;
}

/**
 * Replaces createRequire() of node:module in the browser bundle. Its only use is to load the descriptions for
 * `kubectl explain`, which come from a JSON file next to the worker script.
 */
export function createRequire(): (file: string) => unknown {
  let texts: ReadonlyMap<string, string> | undefined;
  return (file) => {
    texts ??= loadTexts(location.href.replace(/worker(-\w+)\.js$/, 'texts$1.json'));
    return texts.get(file);
  };
}

/**
 * Downloads a JSON list of [path, content] pairs. The request is synchronous, so that no virtual time passes.
 */
export function loadTexts(url: string): ReadonlyMap<string, string> {
  const request = new XMLHttpRequest();
  request.open('GET', url, false);
  request.send();
  if (request.status !== 200) throw new Error(`the site returned status ${request.status} for ${url}`);
  return new Map(JSON.parse(request.responseText));
}
