import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Returns jq as WebAssembly. For a browser, scripts/build/tab.mjs puts the bytes in place of this file. */
export function jqBinary(): Uint8Array {
  return readFileSync(createRequire(import.meta.url).resolve('jq-wasm/jq.wasm'));
}
