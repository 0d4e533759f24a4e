import type { Versioned } from '@kubelab/api';
import type { Document, SwaggerPart } from '../openapi/contract.js';
import type { CustomDocuments } from '../openapi/documents.js';
import type { ServedVersion } from './custom-kind.js';
import { buildCustomSwagger, buildCustomV3Document } from './openapi.js';

interface ServedGroup {
  readonly group: string;
  readonly version: string;
  readonly served: readonly ServedVersion[];
}

/**
 * The OpenAPI documents of custom resources. Large CRDs produce megabytes, so a group's document is
 * rebuilt only if one of its kinds has changed, and the v2 document only if a client requests it.
 */
export class OpenApiDocumentCache {
  #v3Cache = new Map<string, { readonly served: readonly ServedVersion[]; readonly document: Document }>();

  documentsFor(cluster: Versioned, groups: readonly ServedGroup[]): CustomDocuments {
    this.#v3Cache = new Map(
      groups.map(({ group, version, served }) => {
        const name = `apis/${group}/${version}`;
        const cacheEntry = this.#v3Cache.get(name);
        if (cacheEntry !== undefined && shallowEqual(cacheEntry.served, served)) return [name, cacheEntry];
        return [name, { served, document: buildCustomV3Document(cluster, group, version, served) }];
      }),
    );
    let v2: SwaggerPart | undefined;
    return {
      v3: new Map([...this.#v3Cache].map(([name, { document }]) => [name, document])),
      get v2() {
        v2 ??= buildCustomSwagger(groups.flatMap(({ served }) => served));
        return v2;
      },
    };
  }
}

function shallowEqual(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((element, at) => element === b[at]);
}
