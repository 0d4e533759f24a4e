import type { Schemas } from './schemas.js';

/** An encoded OpenAPI document. Its hash serves as the ETag. */
export interface Document {
  readonly body: Uint8Array;
  readonly hash: string;
}

/** Called between the steps of building a document, which can take 50 ms, so that other requests can run. */
export type YieldToEventLoop = () => Promise<void>;

/** The paths and definitions that CRDs or an extension server add to the OpenAPI v2 (Swagger) document. */
export interface SwaggerPart {
  readonly paths: Readonly<Record<string, object>>;
  readonly definitions: Schemas;
}

export interface Swagger extends SwaggerPart {
  readonly swagger: '2.0';
  readonly info: { readonly title: string; readonly version: string };
}
