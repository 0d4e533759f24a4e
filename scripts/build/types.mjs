// Copies the types of `import ... from 'kubelab'` to dist/types. They use no other package's types.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../prepare.mjs';

const sourceFolder = join(root, 'library/dist/src');
const outputFolder = join(root, 'dist/types');

rmSync(outputFolder, { recursive: true, force: true });
const pendingFiles = ['index.d.ts'];
const seenFiles = new Set(pendingFiles);
for (let file = pendingFiles.pop(); file !== undefined; file = pendingFiles.pop()) {
  const text = readFileSync(join(sourceFolder, file), 'utf8').replace(/^\/\/# sourceMappingURL=.*$/m, '');
  for (const [, specifier] of text.matchAll(/^(?:import|export) .*from '([^']+)';$/gm)) {
    if (!specifier.startsWith('.'))
      throw new Error(`the types of the library may name no other package: ${file} imports ${specifier}`);
    const importedFile = join(dirname(file), specifier.replace(/\.js$/, '.d.ts'));
    if (!seenFiles.has(importedFile)) pendingFiles.push(importedFile);
    seenFiles.add(importedFile);
  }
  mkdirSync(dirname(join(outputFolder, file)), { recursive: true });
  // Defines Symbol.asyncDispose, which the `lib` of the user's tsconfig.json may lack.
  writeFileSync(join(outputFolder, file), `/// <reference lib="esnext.disposable" />\n${text}`);
}
