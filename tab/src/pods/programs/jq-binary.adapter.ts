import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/**
 * Returns jq as WebAssembly. For a browser, scripts/build/tab.mjs replaces this module with one that embeds
 * the bytes.
 */
export function jqBinary(): Uint8Array {
  return readFileSync(createRequire(import.meta.url).resolve('jq-wasm/jq.wasm'));
}
