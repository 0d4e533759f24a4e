// Builds the dashboard UI into dist/site. scripts/build/page.mjs runs this and compresses the result.
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vite';

const pageDir = dirname(fileURLToPath(import.meta.url));

export default defineConfig({
  root: pageDir,
  base: './',
  logLevel: 'warn',
  // Fonts are separate files, because the page's content security policy forbids data: URLs for them.
  build: {
    outDir: join(pageDir, '../dist/site'),
    emptyOutDir: true,
    assetsInlineLimit: 0,
    target: 'es2022',
    modulePreload: { polyfill: false },
    // Turn off warnings about slow build steps, which appear whenever the machine is busy.
    rolldownOptions: { checks: { bundlerTimings: false } },
  },
});
