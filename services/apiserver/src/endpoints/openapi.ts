import type { YieldToEventLoop } from '../openapi/contract.js';
import type { Documents } from '../openapi/documents.js';
import type { ApiCall, ApiReply } from '../request/contract.js';
import { withEtag } from './negotiate.js';

/**
 * Serves /openapi/v2 and /openapi/v3, which kubectl uses to validate, apply and explain objects. Returns
 * undefined for other paths. `getDocuments` is called only for these paths, because it builds the documents
 * of custom resources.
 */
export async function serveOpenApi(
  call: ApiCall,
  path: string,
  yieldToEventLoop: YieldToEventLoop,
  getDocuments: () => Documents,
): Promise<ApiReply | undefined> {
  if (!path.startsWith('/openapi/')) return undefined;
  const documents = getDocuments();
  if (path === '/openapi/v2') return v2Reply(call, yieldToEventLoop, documents);
  if (path === '/openapi/v3' || path === '/openapi/v3/')
    return v3IndexReply(call, yieldToEventLoop, documents);
  if (!path.startsWith('/openapi/v3/')) return undefined;
  const document = await documents.v3(path.slice('/openapi/v3/'.length), yieldToEventLoop);
  if (document === undefined) return undefined;
  const { hash, body } = document;
  const requestedHash = call.query.hash?.[0];
  if (requestedHash !== undefined && requestedHash !== hash) {
    const location = `${path}?hash=${hash}`;
    return { code: 301, headers: { location }, body: new Uint8Array(0) };
  }
  // A document with a hash in its URL never changes.
  const cacheHeaders: Record<string, string> =
    requestedHash === undefined
      ? { 'cache-control': 'no-cache, private' }
      : { 'cache-control': 'public, immutable', expires: 'Fri, 01 Jan 2100 00:00:00 GMT' };
  const headers = { 'content-type': 'application/json', vary: 'Accept', ...cacheHeaders };
  return withEtag(call, { code: 200, headers, body }, hash);
}

async function v3IndexReply(
  call: ApiCall,
  yieldToEventLoop: YieldToEventLoop,
  documents: Documents,
): Promise<ApiReply> {
  const paths: Record<string, { readonly serverRelativeURL: string }> = {};
  for (const name of documents.names) {
    const hash = (await documents.v3(name, yieldToEventLoop))?.hash ?? '';
    paths[name] = { serverRelativeURL: `/openapi/v3/${name}?hash=${hash}` };
  }
  const body = new TextEncoder().encode(JSON.stringify({ paths }));
  const headers = { 'content-type': 'application/json', 'cache-control': 'no-cache, private' };
  return withEtag(call, { code: 200, headers, body });
}

const protobufAccept = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
/** The `@` of the requested type is a `.` in the response, because Go's parser of media types rejects it. */
const protobufType = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

/** Old versions of kubectl request v2 only as protobuf. Other clients get JSON. */
async function v2Reply(
  call: ApiCall,
  yieldToEventLoop: YieldToEventLoop,
  documents: Documents,
): Promise<ApiReply> {
  const wantsProtobuf = (call.headers.accept ?? '').includes(protobufAccept);
  const { body, hash } = await documents.v2(wantsProtobuf ? 'protobuf' : 'json', yieldToEventLoop);
  const type = wantsProtobuf ? protobufType : 'application/json';
  const headers = { 'content-type': type, vary: 'Accept', 'cache-control': 'no-cache, private' };
  return withEtag(call, { code: 200, headers, body }, hash);
}
